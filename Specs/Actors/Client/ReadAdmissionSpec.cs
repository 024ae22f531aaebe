using System.Threading.Channels;
using ActorEtcd.Auth;
using ActorEtcd.Client;
using ActorEtcd.Messages;
using ActorEtcd.Requests;
using ActorEtcd.Specs.Actors.Apply;
using ActorEtcd.Specs.Support;
using Xunit;

namespace ActorEtcd.Specs.Actors.Client;

/// <summary>Which reads of a node wait for memory.</summary>
public sealed class ReadAdmissionSpec : LongTimeoutTestKit
{
    private const int ManyKeys = 10_000;

    private static readonly RangeRequest All = new() { Key = "a", RangeEnd = "b", Serializable = true };

    /// <summary>Only a queue notices that this caller has left.</summary>
    private static readonly Departed Gone = new(null, new CancellationToken(canceled: true));

    [Fact]
    public async Task Read_of_many_keys_that_were_deleted_since_waits_for_its_turn()
    {
        var edge = NodeWith(ManyKeys, keyLength: 8);
        var before = edge.Node.View.Revision;
        edge.Store.Apply(new DeleteRangeRequest("a", "b"));
        edge.CatchUp();

        await Assert.ThrowsAnyAsync<OperationCanceledException>(
            () => edge.Node.RangeAsync(All with { Revision = before }, default, Gone).AsTask());
    }

    [Fact]
    public async Task Read_of_the_newest_revision_is_not_charged_for_deleted_keys()
    {
        var (edge, caller) = (NodeWith(ManyKeys, keyLength: 8), new Charged());
        edge.Store.Apply(new DeleteRangeRequest("a", "b"));
        edge.CatchUp();

        await edge.Node.RangeAsync(All, default, caller);

        Assert.Empty(caller.Expected);
    }

    [Fact]
    public async Task Count_of_many_keys_waits_for_its_turn_only_at_a_given_revision()
    {
        var node = NodeWith(ManyKeys, keyLength: 8).Node;
        var count = All with { CountOnly = true };

        Assert.Equal(ManyKeys, (await node.RangeAsync(count, default, Gone)).Count);
        await Assert.ThrowsAnyAsync<OperationCanceledException>(
            () => node.RangeAsync(count with { Revision = node.View.Revision - 1 }, default, Gone).AsTask());
    }

    [Fact]
    public async Task Read_of_many_keys_without_permission_is_refused_before_a_wait_could_reveal_them()
    {
        var edge = NodeWith(ManyKeys, keyLength: 8);
        edge.Store.Apply(
            new AuthRequest.UserAdd("u", "", HasNoPassword: true),
            new AuthRequest.UserAdd("root", "", HasNoPassword: true),
            new AuthRequest.UserGrantRole("root", "root"),
            new AuthRequest.Enable());
        edge.CatchUp();

        var read = edge.Node.RangeAsync(All, new Credentials(null, "u"), Gone).AsTask();

        Assert.Equal(EtcdError.PermissionDenied, (await Assert.ThrowsAsync<EtcdException>(() => read)).Error);
    }

    [Fact]
    public async Task Page_in_the_order_of_its_keys_needs_no_turn()
    {
        var node = NodeWith(ManyKeys, keyLength: 8).Node;
        var page = All with { Limit = 500, SortOrder = SortOrder.Ascend };

        Assert.Equal(500, (await node.RangeAsync(page, default, Gone)).Kvs.Length);
        Assert.True((await node.RangeAsync(page with { SortOrder = SortOrder.Descend }, default, Gone)).More);
        await Assert.ThrowsAnyAsync<OperationCanceledException>(
            () => node.RangeAsync(page with { SortTarget = SortTarget.Mod }, default, Gone).AsTask());
    }

    [Fact]
    public async Task Reads_that_wait_for_a_cpu_take_turns_by_connection_and_short_pages_need_none()
    {
        var held = Channel.CreateUnbounded<TaskCompletionSource>();
        var isHeld = false;
        var edge = new EdgeNode(TestActor, settings => settings with { TimesOfThread = Hold });
        edge.Store.Apply([.. Enumerable.Range(0, 2000).Select(static key => AppliedStore.Put($"a{key:d4}", "v"))]);
        edge.CatchUp();
        isHeld = true;
        Task ReadAsync(string connection) => edge.Node.RangeAsync(All, default, new Connected(connection)).AsTask();

        Task[] running = [.. Enumerable.Range(0, CpuWindow.InitialSize).Select(_ => Task.Run(() => ReadAsync("a")))];
        var first = await Task.WhenAll(running.Select(_ => held.Reader.ReadAsync().AsTask()));
        Task[] backlog = [.. Enumerable.Range(0, 50).Select(_ => ReadAsync("a"))];
        var light = ReadAsync("b");
        var page = await edge.Node.RangeAsync(All with { RangeEnd = "a0003", Limit = 5000 }, default, Gone);
        Assert.Equal(3, page.Kvs.Length);
        Assert.False(light.IsCompleted);

        // A read is held when it begins and when it ends, so these steps do not suffice for the backlog.
        Array.ForEach(first, static read => read.SetResult());
        for (var step = 0; step < backlog.Length / 2 && !light.IsCompleted; step++)
        {
            (await held.Reader.ReadAsync()).SetResult();
        }

        await light.WaitAsync(TimeSpan.FromMinutes(1));
        Assert.Contains(backlog, static read => !read.IsCompleted);
        held.Writer.Complete();
        await foreach (var read in held.Reader.ReadAllAsync())
        {
            read.SetResult();
        }

        await Task.WhenAll([.. running, .. backlog]);

        ThreadTimes? Hold()
        {
            var mayRun = new TaskCompletionSource();
            if (isHeld && held.Writer.TryWrite(mayRun))
            {
                mayRun.Task.Wait();
            }

            return default(ThreadTimes);
        }
    }

    [Fact]
    public async Task Range_of_few_keys_runs_in_the_window_of_cpus_if_it_reads_large_values()
    {
        var measured = 0;
        var edge = new EdgeNode(TestActor, settings => settings with { TimesOfThread = Measure });
        var value = new string('v', 1 << 20);
        edge.Store.Apply([.. Enumerable.Range(0, 5).Select(key => AppliedStore.Put($"a{key}", value))]);
        edge.CatchUp();
        measured = 0;

        await edge.Node.RangeAsync(All with { Limit = 3 });
        await edge.Node.RangeAsync(All with { CountOnly = true });
        Assert.Equal(0, measured);
        await edge.Node.RangeAsync(All);
        Assert.NotEqual(0, measured);

        ThreadTimes? Measure()
        {
            measured++;
            return default(ThreadTimes);
        }
    }

    [Fact]
    public async Task Large_range_is_charged_to_its_client_before_it_is_read_if_its_size_is_known()
    {
        var node = NodeWith(ManyKeys, keyLength: 8).Node;
        var caller = new Charged();

        await node.RangeAsync(All, default, caller);
        await node.RangeAsync(All with { Limit = 3, SortOrder = SortOrder.Descend, SortTarget = SortTarget.Mod },
            default, caller);
        await node.RangeAsync(All with { MinModRevision = long.MaxValue }, default, caller);
        await node.RangeAsync(All with { Revision = 1 }, default, caller);

        Assert.Equal([ManyKeys, 3], caller.Expected);
    }

    [Theory]
    [InlineData("keys with a lease")]
    [InlineData("deleted keys")]
    public async Task Transaction_whose_result_would_outgrow_its_share_is_refused(string cause)
    {
        var edge = new EdgeNode(TestActor, static settings => settings with { TxnReadKeysMax = 250 });
        edge.Store.Apply([.. Enumerable.Range(0, 100).Select(static key => AppliedStore.Put($"a{key}", "v"))]);
        edge.CatchUp();
        var keysOnly = All with { KeysOnly = true };
        await edge.Node.TxnAsync(new([], [keysOnly, keysOnly], []));
        var past = All with { Revision = edge.Node.View.Revision };

        edge.Store.Apply(new LeaseGrantRequest(new LeaseId(7), 60));
        edge.Store.Apply(cause == "deleted keys"
            ? [new DeleteRangeRequest("a", "b")]
            : [.. Enumerable.Range(0, 100).Select(static key => AppliedStore.Put($"a{key}", "v", lease: 7))]);
        edge.CatchUp();

        TxnRequest large = new([], cause == "deleted keys" ? [past, past, past] : [keysOnly, keysOnly], []);
        var refusal = await Assert.ThrowsAsync<EtcdException>(async () => await edge.Node.TxnAsync(large));
        Assert.Equal(EtcdError.RequestTooLarge, refusal.Error);
    }

    private EdgeNode NodeWith(int keys, int keyLength)
    {
        var edge = new EdgeNode(TestActor, static settings => settings with { HeapBytes = 8 << 20 });
        edge.Store.Apply(
            [.. Enumerable.Range(0, keys).Select(key => AppliedStore.Put($"a{key}".PadRight(keyLength, 'x'), ""))]);
        edge.CatchUp();
        return edge;
    }

    private sealed class Charged : IRemoteCaller
    {
        public List<long> Expected { get; } = [];

        public SemaphoreSlim? Turns => null;

        public CancellationToken CancellationToken => default;

        public void ExpectKeys(long count) => Expected.Add(count);
    }

    private sealed record Departed(SemaphoreSlim? Turns, CancellationToken CancellationToken) : IRemoteCaller;

    private sealed record Connected(string ConnectionName) : IRemoteCaller
    {
        public SemaphoreSlim? Turns => null;

        public CancellationToken CancellationToken => default;
    }
}
