using System.Buffers;
using ActorEtcd.Client;
using ActorEtcd.Log;
using ActorEtcd.Members;
using ActorEtcd.Messages;
using ActorEtcd.Specs.Actors.Apply;
using Akka.Actor;
using Xunit;

namespace ActorEtcd.Specs.Host.Actors.Client;

/// <summary>A node whose injected feature table makes a delete a command of level 2.</summary>
public sealed class FeatureGateSpec : NodeSpecBase
{
    private static readonly ActorEtcd.Members.Member Learner
        = new(new MemberId(2), string.Empty, ["http://127.0.0.1:2"], [], IsLearner: true);

    // A header with request id 1, then an empty message in field 2000.
    private static readonly byte[] UnknownCommand = [0xa2, 0x06, 2, 0x08, 1, 0x82, 0x7d, 0];

    private readonly List<int> _persisted = [];
    private readonly List<string> _closed = [];
    private readonly FeatureLevels _levels;
    private bool _diskFails;

    public FeatureGateSpec()
    {
        _levels = new FeatureLevels(
            new FeatureTable(2, static command => command is DeleteRangeRequest ? 2 : 1),
            inUse: 1,
            level => _persisted.Add(_diskFails ? throw new IOException("disk failure") : level));
        Settings = Settings with { Peers = new PeerBook(MemberTable.Of(7, [])) { Levels = _levels }, StrictReconfigurationCheck = false };
    }

    [Fact]
    public async Task Level_supported_by_all_members_is_recorded_only_at_its_first_use()
    {
        var node = await StartWithLearnerAsync();
        Connect(supported: 2);
        await node.PutAsync(PutOf("a", "2"));
        Assert.Equal((2, 1), (node.ClusterLevel, _levels.InUse));
        Assert.Empty(_persisted);

        await DeleteAsync(node);
        Assert.Empty(await ContentAsync(node));
        Assert.Single(_closed);

        // The learner is disconnected now, which no longer matters.
        await DeleteAsync(node);
        Assert.Equal([2], _persisted);
        Assert.Equal((2, 2), (node.ClusterLevel, _levels.InUse));
    }

    [Fact]
    public async Task New_command_is_refused_while_a_member_is_unstarted_stopped_or_rolled_back()
    {
        var node = await StartWithLearnerAsync();
        await AssertRefusedAsync(node);

        _levels.Disconnected(Connect(supported: 2));
        await AssertRefusedAsync(node);

        // The connection to the previous process has not timed out yet.
        Connect(supported: 2);
        Connect(supported: 1);
        await AssertRefusedAsync(node);

        await node.MemberRemoveAsync(Learner.Id);
        await DeleteAsync(node);
        Assert.Empty(await ContentAsync(node));
    }

    [Fact]
    public async Task New_command_is_not_proposed_when_its_level_cannot_be_recorded()
    {
        var node = await StartWithLearnerAsync();
        Connect(supported: 2);
        _diskFails = true;

        await Assert.ThrowsAsync<IOException>(() => DeleteAsync(node));

        Assert.Equal(1, _levels.InUse);
        Assert.Equal(["a=1"], await ContentAsync(node));
    }

    [Fact]
    public void Connection_whose_handshake_was_overtaken_by_a_higher_level_is_closed()
    {
        _levels.Raise(2);
        Connect(supported: 2);
        Assert.Single(_closed);
    }

    [Fact]
    public async Task Unknown_command_stops_the_node_before_it_is_applied()
    {
        var node = await StartAsync();
        await node.PutAsync(PutOf("a", "1"));
        var applied = node.AppliedIndex;

        Sys.ActorSelection(Root.Path / "requests").Tell(new Submit(new PendingCommand(1, UnknownCommand)), ActorRefs.NoSender);

        var reason = await FatalReasonAsync();
        Assert.Contains($"log entry {applied + 1} holds a command of a newer release (command field 2000", reason, StringComparison.Ordinal);
        Assert.Equal(applied, node.AppliedIndex);
    }

    [Fact]
    public async Task Unknown_command_replayed_before_the_node_serves_is_not_reported_as_corruption()
    {
        // The initial hash check waits for the learner, so the start is still pending when the entry is applied.
        Settings = Settings with
        {
            Bootstrap = Settings.Bootstrap with { Members = Settings.Bootstrap.Members.Apply(new MemberChange.Add(Learner, 1)).Table },
            BootstrapEntries = [new LogEntry(1, 1, EntryKind.Command, UnknownCommand)],
            HashCheck = new() { CheckAtStart = true, AnswerWithin = WaitTimeout },
        };

        var failure = await Assert.ThrowsAsync<NodeFailedException>(StartAsync);

        Assert.Contains("upgrade the binary", failure.Message, StringComparison.Ordinal);
        Assert.False(failure.IsCorruption);
    }

    [Theory]
    [InlineData(0, 99)]
    [InlineData(99, 1)]
    public void Unknown_membership_change_is_not_skipped(int raftKind, byte memberKind)
    {
        var change = new ConfigurationChange((ConfigurationChangeKind)raftKind, Learner.Id, new byte[] { 0x08, memberKind });
        var entry = new LogEntry(1, 1, EntryKind.ConfigurationChange, ConfigurationChangeCodec.Encode(change));
        Assert.Throws<ActorEtcd.Apply.UnknownCommandException>(() => new AppliedStore().Apply(entry));
    }

    [Fact]
    public async Task Client_bytes_shaped_like_an_unknown_command_do_not_stop_the_node()
    {
        var node = await StartAsync();
        byte[] put = [0x0a, 1, (byte)'a', .. UnknownCommand];

        await Assert.ThrowsAsync<ArgumentException>(async () => await node.PutEncodedAsync(1, PutOf("b", "1"), UnknownCommand));
        await node.PutAsync(new ReadOnlySequence<byte>(put));
        var id = node.NextRequestId();
        await node.PutEncodedAsync(id, PutOf("c", "1"), CommandCodec.Encode(id, PutOf("c", "1")));

        Assert.Equal(["a=", "c=1"], await ContentAsync(node));
        Assert.Equal(0, FatalCount);
    }

    private static async Task DeleteAsync(EtcdNode node) => await node.DeleteRangeAsync(AppliedStore.Delete("a"));

    private async Task<EtcdNode> StartWithLearnerAsync()
    {
        var node = await StartAsync();
        await node.PutAsync(PutOf("a", "1"));
        await node.MemberAddAsync(Learner);
        return node;
    }

    private object Connect(int supported)
    {
        var connection = new object();
        _levels.Connected(connection, Learner.Id, supported, agreed: 1, _closed.Add);
        return connection;
    }

    private async Task AssertRefusedAsync(EtcdNode node)
    {
        Assert.Equal(EtcdError.NotCapable, (await Assert.ThrowsAsync<EtcdException>(() => DeleteAsync(node))).Error);
        Assert.Equal(["a=1"], await ContentAsync(node));
        Assert.Equal(1, node.ClusterLevel);
        Assert.Empty(_persisted);
    }
}
