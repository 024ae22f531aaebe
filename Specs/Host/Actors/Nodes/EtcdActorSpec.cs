using ActorEtcd.Client;
using ActorEtcd.Log;
using ActorEtcd.Raft.Serving;
using ActorEtcd.Specs.Host.Actors.Client;
using ActorEtcd.Store;
using Akka.Actor;
using Xunit;

namespace ActorEtcd.Specs.Host.Actors.Nodes;

public sealed class EtcdActorSpec : NodeSpecBase
{
    private static readonly string[] Parts =
        ["log", "opener", "requests", "raft", "apply", "checkpoint", "segments", "watch", "lease", "compaction", "space"];

    public static TheoryData<string> Children { get; } = [.. Parts];

    [Fact]
    public async Task New_node_leads_itself_and_its_actors_have_the_names_of_the_architecture()
    {
        var node = await StartAsync();
        await node.LinearizeAsync();

        Assert.Equal(Self, node.Status.Leader);
        Assert.Equal(1, node.View.Revision);
        foreach (var part in Parts)
        {
            Sys.ActorSelection($"/user/etcd/{part}").Tell(new Identify(part), TestActor);
            Assert.NotNull(ExpectMsg<ActorIdentity>(WaitTimeout, part).Subject);
        }
    }

    [Fact]
    public async Task Next_incarnation_has_what_the_log_holds()
    {
        var first = await StartAsync();
        await first.PutAsync(PutOf("a", "1"));
        await first.PutAsync(PutOf("b", "2"));
        var revision = first.View.Revision;
        Stop();

        var second = await StartAsync();

        Assert.Equal(["a=1", "b=2"], await ContentAsync(second));
        Assert.Equal(revision, second.View.Revision);
        Assert.Equal(0, FatalCount);
    }

    [Fact]
    public async Task Next_incarnation_begins_with_the_checkpoint_and_continues_with_the_log()
    {
        var first = await StartAsync();
        await first.PutAsync(PutOf("a", "1"));
        TakeCheckpoint(first);
        await first.PutAsync(PutOf("b", "2"));
        Stop();
        var second = await StartAsync();

        Assert.NotEqual(0, second.View.AppliedIndex);
        Assert.Equal(["a=1", "b=2"], await ContentAsync(second));
    }

    [Fact]
    public async Task Checkpoint_whose_segment_is_corrupt_ends_the_start_with_the_reason()
    {
        var first = await StartAsync();
        await first.PutAsync(PutOf("a", "1"));
        TakeCheckpoint(first);
        Stop();
        Settings = Settings with { Segments = new MemorySegmentStorage() };

        var failure = await Assert.ThrowsAsync<NodeFailedException>(StartAsync);

        Assert.Contains("does not exist", failure.Message, StringComparison.Ordinal);
        Assert.True(failure.IsCorruption);
        Assert.True(failure.IsCorruption);
        Assert.Equal(0, FatalCount);
    }

    [Theory]
    [MemberData(nameof(Children))]
    public async Task Part_that_fails_ends_the_node_with_its_name(string part)
    {
        await StartAsync();

        Sys.ActorSelection($"/user/etcd/{part}").Tell(Kill.Instance);

        Assert.StartsWith($"{part} failed: ", await FatalReasonAsync(), StringComparison.Ordinal);
    }

    [Theory]
    [MemberData(nameof(Children))]
    public async Task Part_that_stops_ends_the_node_with_its_name(string part)
    {
        await StartAsync();

        Sys.ActorSelection($"/user/etcd/{part}").Tell(PoisonPill.Instance);

        Assert.Equal($"{part} stopped", await FatalReasonAsync());
    }

    [Fact]
    public async Task Node_that_fails_reports_it_once()
    {
        await StartAsync();
        foreach (var part in Parts)
        {
            Sys.ActorSelection($"/user/etcd/{part}").Tell(Kill.Instance);
        }

        await FatalReasonAsync();
        Stop();
        Assert.Equal(1, FatalCount);
    }

    [Fact]
    public async Task Fsync_of_the_segments_that_fails_ends_the_node()
    {
        Segments.FlushFailure = new SegmentWriteException("1.seg", new IOException("no space left on device"));
        var node = await StartAsync();
        await node.PutAsync(PutOf("a", "1"));

        node.CheckpointNow();

        var reason = await FatalReasonAsync();
        Assert.StartsWith("checkpoint failed: ", reason, StringComparison.Ordinal);
        Assert.Contains(Segments.FlushFailure.Message, reason, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Node_that_has_lost_its_log_holds_requests_of_the_application_until_it_stops()
    {
        var others = RaftConfiguration.OfVoters(Self, new MemberId(0xdef));
        Settings = Settings with
        {
            Raft = Settings.Raft with { LostLogGroup = others },
            Requests = Settings.Requests with { RequestTimeout = WaitTimeout },
        };
        var node = await StartAsync();
        await node.Serving.WaitAsync(static state => state == ServingState.Recovering, CancellationToken.None).WaitAsync(WaitTimeout);

        var read = Etcd.HostedIn(Sys).ExecuteAsync(All with { Serializable = true }, CancellationToken.None).AsTask();
        Stop();

        Assert.Equal(EtcdError.Stopped, (await Assert.ThrowsAsync<EtcdException>(() => read)).Error);
    }

    private void TakeCheckpoint(EtcdNode node)
        => EventFilter.Info(start: "saved snapshot").ExpectOne(WaitTimeout, node.CheckpointNow);
}
