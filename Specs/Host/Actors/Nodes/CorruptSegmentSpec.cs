using ActorEtcd.Client;
using ActorEtcd.Messages;
using ActorEtcd.Persistence.Segments;
using ActorEtcd.Specs.Host.Actors.Client;
using ActorEtcd.Specs.Support;
using ActorEtcd.Store;
using Xunit;

namespace ActorEtcd.Specs.Host.Actors.Nodes;

/// <summary>A member without peers, with a changed byte in the first of its segment files.</summary>
public sealed class CorruptSegmentSpec : NodeSpecBase
{
    private const int Keys = 10;

    private readonly TempDir _dir = new();

    private string First => Path.Combine(_dir.Path, FileSegmentStorage.NameOf(1));

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Compacted_value_is_purged_while_the_member_runs_or_when_it_starts(bool restarts)
    {
        var node = await FillAsync();
        var content = await ContentAsync(node);
        if (restarts)
        {
            Stop();
        }

        Change("compacted"u8);
        node = restarts ? await OpenAsync() : node;
        Sys.EventStream.Publish(new VerifySegment(1));

        await Poll.UntilAsync("the segment to be deleted", WaitTimeout, () => Task.FromResult(!File.Exists(First)));
        Assert.Equal(content, await ContentAsync(node));
        Assert.Equal((0, 1), (FatalCount, Settings.HashCheckCounters.Mended));
        Stop();
        Assert.Equal(content, await ContentAsync(await OpenAsync()));
    }

    [Fact]
    public async Task Live_value_stops_the_member_with_its_remedy_and_refuses_the_next_start()
    {
        await FillAsync();
        Change("live"u8);
        Sys.EventStream.Publish(new VerifySegment(1));

        var reason = await FatalReasonAsync();
        Assert.Contains(First, reason, StringComparison.Ordinal);
        Assert.Contains("restore a backup, or salvage what is intact with `etcdutl", reason, StringComparison.Ordinal);
        Stop();
        Assert.True((await Assert.ThrowsAsync<NodeFailedException>(OpenAsync)).IsCorruption);
        Assert.True(File.Exists(First));
    }

    protected override void AfterAll()
    {
        base.AfterAll();
        _dir.Dispose();
    }

    private Task<EtcdNode> OpenAsync()
    {
        Settings = Settings with
        {
            Segments = new FileSegmentStorage(_dir.Path),
            Store = new StoreSettings { SegmentCapacity = 1000 },
        };
        return StartAsync();
    }

    private async Task<EtcdNode> FillAsync()
    {
        var node = await OpenAsync();
        await node.PutAsync(PutOf("0", "compacted"));
        for (var key = 0; key < Keys; key++)
        {
            await node.PutAsync(PutOf($"{key}", "live".PadRight(200)));
        }

        await node.CompactAsync(new CompactionRequest(node.View.Revision, Physical: true));
        EventFilter.Info(start: "saved snapshot").ExpectOne(WaitTimeout, node.CheckpointNow);
        return node;
    }

    private void Change(ReadOnlySpan<byte> value)
    {
        using var file = File.Open(First, FileMode.Open, FileAccess.ReadWrite, FileShare.ReadWrite | FileShare.Delete);
        var bytes = new byte[file.Length];
        file.ReadExactly(bytes);
        file.Position = bytes.AsSpan().IndexOf(value);
        file.WriteByte(0);
    }
}
