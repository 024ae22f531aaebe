using ActorEtcd.Apply;
using ActorEtcd.Auth;
using ActorEtcd.Client;
using ActorEtcd.Host.Server.Api.Services;
using ActorEtcd.Messages;
using ActorEtcd.Specs.Actors.Client;
using ActorEtcd.Specs.Actors.Watch;
using ActorEtcd.Specs.Support;
using ActorEtcd.Watch;
using Akka.Actor;
using Xunit;

namespace ActorEtcd.Specs.Host.Actors.Client;

/// <summary>Each kind of state that a client can grow, on a node whose memory is far below its storage quota.</summary>
public sealed class MemoryQuotaSpec : NodeSpecBase
{
    private const int Quota = 40_000;
    private const int Heap = 4 * Quota;
    private const int KeyBytes = 4 + MemoryCost.Key + MemoryCost.Change;

    private static readonly LeaseGrantRequest Grant = new(LeaseId.None, 3600);

    public MemoryQuotaSpec() => Settings = Settings with { MemoryQuotaBytes = Quota };

    [Theory]
    [InlineData("keys")]
    [InlineData("history")]
    [InlineData("leases")]
    [InlineData("v2")]
    [InlineData("roles")]
    public async Task Growth_beyond_the_quota_is_refused_and_raises_the_alarm(string kind)
    {
        var node = await StartAsync();
        var refusal = await FillAsync(async number => _ = kind switch
        {
            "keys" => await node.PutAsync(PutOf($"{number}", "")),
            "history" => await node.PutAsync(PutOf("k", "")),
            "leases" => await node.LeaseGrantAsync(Grant),
            "v2" => await node.V2Async(new V2Request(V2Request.Put, $"/1/{number}")),
            _ => await node.AuthAsync(new AuthRequest.RoleAdd($"{number}"), default),
        });

        Assert.Equal(EtcdError.NoSpace, refusal);
        Assert.InRange(node.MemoryBytes, Quota - 1, kind == "roles" ? Quota * 8 / 5 : Quota + 1000);
        await UntilAsync(() => !node.Alarms.IsEmpty);
    }

    [Fact]
    public async Task Revoke_and_compaction_return_all_memory_and_clear_the_alarm()
    {
        var node = await StartAsync();
        var lease = ((LeaseGrantResult)await node.LeaseGrantAsync(Grant)).Id;
        await FillAsync(number => node.PutAsync(PutOf($"{number % 100}", "", lease)).AsTask());
        await UntilAsync(() => !node.Alarms.IsEmpty);

        await node.CompactAsync(new CompactionRequest((await node.LeaseRevokeAsync(lease)).Revision));
        await UntilAsync(() => node.Alarms.IsEmpty);
        await node.CompactAsync(new CompactionRequest((await node.PutAsync(PutOf("k", ""))).Revision, Physical: true));
        Assert.Equal(1 + MemoryCost.Key + MemoryCost.Change, node.MemoryBytes);
    }

    [Fact]
    public async Task Delete_of_all_keys_and_one_compaction_clear_the_alarm()
    {
        var node = await StartAsync();
        await FillAsync(number => node.PutAsync(PutOf($"{number}", "")).AsTask());
        await UntilAsync(() => !node.Alarms.IsEmpty);

        var deleted = await node.DeleteRangeAsync(new DeleteRangeRequest(All.Key, All.RangeEnd));
        await node.CompactAsync(new CompactionRequest(deleted.Revision));
        await UntilAsync(() => node.Alarms.IsEmpty);
        await node.PutAsync(PutOf("k", ""));
    }

    [Fact]
    public async Task Node_that_compacts_near_its_quota_does_so_for_memory_too()
    {
        Settings = Settings with { AutoCompaction = Settings.AutoCompaction with { CompactsNearQuota = true } };
        var node = await StartAsync();
        Assert.Equal(EtcdError.None, await FillAsync(_ => node.PutAsync(PutOf("k", "")).AsTask()));
        Assert.InRange(node.MemoryBytes, 1, Quota + 1000);
    }

    [Fact]
    public async Task Node_with_a_retention_reports_an_early_compaction_and_still_limits_the_history_of_a_prefix()
    {
        Settings = Settings with
        {
            QuotaBytes = 1 << 30,
            AutoCompaction = new(TimeSpan.FromHours(1), null) { CompactsNearQuota = true },
            Bootstrap = Settings.Bootstrap with { Quotas = [new PrefixQuota("a/")] },
        };
        var node = await StartAsync();
        Assert.Equal(EtcdError.PrefixQuotaExceeded, await FillAsync(_ => node.PutAsync(PutOf("a/k", "")).AsTask()));
        Assert.Equal(0, node.Compactor.EarlyCompactions);

        Sys.EventStream.Subscribe(TestActor, typeof(Akka.Event.Warning));
        Assert.Equal(EtcdError.None, await FillAsync(_ => node.PutAsync(PutOf("k", "")).AsTask()));
        await FishForMessageAsync(
            static line => $"{line}".Contains("because the memory quota is nearly full", StringComparison.Ordinal));
    }

    [Fact]
    public async Task Burst_of_transactions_is_admitted_only_as_far_as_it_fits()
    {
        var node = new EdgeNode(TestActor, static settings => settings with { MemoryQuotaBytes = Quota }).Node;
        var txn = new TxnRequest([], [.. Enumerable.Range(0, 100).Select(static key => PutOf($"{key}", ""))], []);
        Task[] calls = [.. Enumerable.Range(0, 3).Select(_ => node.TxnAsync(txn).AsTask())];

        Assert.Equal([false, false, true], calls.Select(static call => call.IsCompleted));
        Assert.Equal(EtcdError.TooManyRequests, (await Assert.ThrowsAsync<EtcdException>(() => calls[2])).Error);
    }

    [Fact]
    public void Burst_of_one_user_leaves_memory_for_the_transactions_of_another()
    {
        var edge = new EdgeNode(TestActor, static settings => settings with { MemoryQuotaBytes = Quota });
        edge.Store.Apply(
            new AuthRequest.UserAdd("a", "", HasNoPassword: true),
            new AuthRequest.UserAdd("root", "", HasNoPassword: true),
            new AuthRequest.UserGrantRole("root", "root"),
            new AuthRequest.Enable());
        edge.CatchUp();
        var txn = new TxnRequest([], [.. Enumerable.Range(0, 4).Select(static key => PutOf($"{key}", ""))], []);
        Task[] burst = [.. Enumerable.Range(0, 100).Select(_ => edge.Node.TxnAsync(txn, As("a")).AsTask())];

        Assert.True(burst[^1].IsFaulted);
        Assert.False(edge.Node.TxnAsync(txn, As("root")).AsTask().IsCompleted);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Put_that_an_unfinished_compaction_makes_room_for_waits_and_passes(bool compactionEnds)
    {
        var edge = new EdgeNode(TestActor, static settings => settings with { MemoryQuotaBytes = Quota });
        edge.Store.Apply([.. Enumerable.Repeat(PutOf("k", ""), 1000), new CompactionRequest(1000)]);
        edge.CatchUp();

        _ = edge.Node.PutAsync(PutOf("k", "")).AsTask();
        (await ExpectMsgAsync<AwaitCompaction>()).Deconstruct(out var done);
        (await ExpectMsgAsync<AwaitRetry>()).Deconstruct(out var retry);
        edge.Store.Store.CompactSlice(int.MaxValue);
        edge.CatchUp();
        Assert.True(compactionEnds ? done.TryComplete(true) : retry.TryComplete(TimeSpan.Zero));
        await ExpectMsgAsync<Submit>();
    }

    [Theory]
    [InlineData(32)]
    [InlineData(long.MaxValue)]
    public async Task User_who_leaks_leases_leaves_some_for_the_others(long leasesMax)
    {
        Settings = Settings with { LeasesMax = leasesMax };
        var node = await StartWithUsersAsync();
        var first = (LeaseGrantResult)await node.LeaseGrantAsync(Grant, As("a"));
        await EventFilter.Warning(contains: "user \"a\" has").ExpectOneAsync(async () => Assert.Equal(
            EtcdError.TooManyRequests, await FillAsync(_ => node.LeaseGrantAsync(Grant, As("a")).AsTask())));

        await node.LeaseRevokeAsync(first.Id, As("a"));
        await node.LeaseGrantAsync(Grant, As("a"));
        await node.LeaseGrantAsync(Grant, As("b"));
        await node.LeaseGrantAsync(Grant, As("root"));
    }

    [Fact]
    public async Task History_of_small_records_is_limited_to_its_share_of_the_memory_until_it_is_compacted()
    {
        Settings = Settings with
        {
            QuotaBytes = 1 << 30,
            Bootstrap = Settings.Bootstrap with { Quotas = [new PrefixQuota("a/")] },
        };
        var node = await StartAsync();
        Assert.Equal(EtcdError.PrefixQuotaExceeded, await FillAsync(_ => node.PutAsync(PutOf("a/k", "")).AsTask()));
        Assert.InRange(node.MemoryBytes, Quota / 4, (Quota / 4) + 1000);

        await node.CompactAsync(new CompactionRequest(node.View.Revision, Physical: true));
        await node.PutAsync(PutOf("a/k", ""));
    }

    [Theory]
    [InlineData(100, Quota)]
    [InlineData(240, 240 * KeyBytes * 5 / 4)]
    [InlineData(400, 400 * KeyBytes * 5 / 4)]
    [InlineData(560, 560 * KeyBytes * 5 / 4)]
    [InlineData(660, Heap * 3 / 4)]
    [InlineData(720, Heap * 3 / 4)]
    public async Task Store_at_the_start_may_grow_by_a_quarter_within_the_heap_and_not_again_under_the_alarm(
        int keys, int limit)
    {
        var node = await InheritAsync(keys, static number => $"{number:d4}");
        Assert.Equal(limit > Quota, node.MemoryQuota.NeedsOperator);
        Assert.Equal(EtcdError.NoSpace, await FillAsync(number => node.PutAsync(PutOf($"n{number}", "")).AsTask()));
        Assert.InRange(node.MemoryBytes, limit - 1, limit + KeyBytes);

        await UntilAsync(() => !node.Alarms.IsEmpty);
        Assert.Equal(Quota, (await RestartAsync()).MemoryQuota.EnforcedBytes);
    }

    [Fact]
    public async Task History_at_the_start_is_compacted_by_a_node_that_may_and_refuses_no_put()
    {
        Settings = Settings with { AutoCompaction = Settings.AutoCompaction with { CompactsNearQuota = true } };
        var node = await InheritAsync(1800, static _ => "k");
        await UntilAsync(() =>
        {
            node.Compactor.CompactIfNearQuota();
            return node.MemoryQuota.EnforcedBytes == Quota;
        });
        Assert.Equal(EtcdError.None, await FillAsync(_ => node.PutAsync(PutOf("k", "")).AsTask()));
    }

    [Fact]
    public async Task History_of_a_prefix_at_the_start_may_grow_by_a_quarter()
    {
        Settings = Settings with { Bootstrap = Settings.Bootstrap with { Quotas = [new PrefixQuota("a/")] } };
        var node = await InheritAsync(400, static _ => "a/k");
        Assert.Equal(EtcdError.PrefixQuotaExceeded, await FillAsync(_ => node.PutAsync(PutOf("a/k", "")).AsTask()));
        Assert.InRange(node.View.Revision, 495, 505);
    }

    [Fact]
    public async Task Delete_that_would_exhaust_the_heap_is_refused_and_a_smaller_one_passes()
    {
        var node = await InheritAsync(400, static number => $"{number:d4}");
        var all = new DeleteRangeRequest(All.Key, All.RangeEnd);
        Assert.Equal(EtcdError.RequestTooLarge, await FillAsync(_ => node.DeleteRangeAsync(all).AsTask()));
        Assert.Equal(EtcdError.RequestTooLarge, await FillAsync(_ => node.TxnAsync(new([], [], [all])).AsTask()));

        await node.DeleteRangeAsync(new DeleteRangeRequest("0000", "0120"));
        Assert.Equal(280, node.View.KeyCount);
    }

    [Fact]
    public async Task Deletes_that_fit_the_heap_only_alone_are_not_admitted_together()
    {
        var node = await InheritAsync(500, static number => $"{number:d4}");

        await Assert.ThrowsAsync<EtcdException>(
            () => Task.WhenAll(DeleteAsync("0000", "0200"), DeleteAsync("0200", "0400")));

        Assert.Equal(300, node.View.KeyCount);
        await DeleteAsync("0200", "0320");

        async Task DeleteAsync(string from, string to) => await node.DeleteRangeAsync(new DeleteRangeRequest(from, to));
    }

    [Fact]
    public async Task Store_above_the_quota_that_loses_every_key_at_once_then_admits_only_puts_that_fit()
    {
        Settings = Settings with { TxnOpsMax = 720 };
        var node = await InheritAsync(720, static number => $"{number:d4}", quota: Heap * 2 / 5);
        Assert.True(node.MemoryQuota.TrySettle());
        var deletes = Enumerable.Range(0, 720).Select(static number => new DeleteRangeRequest($"{number:d4}"));
        await node.TxnAsync(new([], [.. deletes], []));
        await UntilAsync(() => !node.Alarms.IsEmpty);
        await node.CompactAsync(new CompactionRequest(node.View.Revision, Physical: true));
        await UntilAsync(() => node.Alarms.IsEmpty);

        await node.PutAsync(PutOf("k", ""));
        Assert.Equal(Settings.MemoryQuotaBytes, node.MemoryQuota.EnforcedBytes);
    }

    [Fact]
    public async Task V2_store_that_takes_two_thirds_of_the_heap_stops_no_put()
    {
        Settings = Settings with { MemoryQuotaBytes = 100 * Quota };
        var node = await StartAsync();
        await node.V2Async(new V2Request(V2Request.Put, "/1/k") { Value = new string('v', Heap / 3) });
        Settings = Settings with { MemoryQuotaBytes = Quota, HeapBytes = Heap };
        node = await RestartAsync();

        await node.PutAsync(PutOf("k", ""));
        Assert.Equal(Heap * 3 / 4, node.MemoryQuota.ExtendedBytes);
    }

    [Fact]
    public async Task Large_delete_reaches_its_watchers_although_the_store_fills_the_heap()
    {
        Settings = Settings with { MemoryQuotaBytes = 700_000, HeapBytes = 700_000 };
        var (node, sink) = (await StartAsync(), new RecordingSink());
        await Task.WhenAll(Enumerable.Range(0, 1500).Select(key => node.PutAsync(PutOf($"{key:d4}", "")).AsTask()));
        var stream = await node.OpenWatchStreamAsync(sink);
        stream.Tell(new CreateWatch(new WatchRange("0", "9")));
        stream.Tell(new CreateWatch(new WatchRange("0", "0500")));
        sink.WaitUntil(static updates => updates.Count == 2, "both watchers");

        await node.DeleteRangeAsync(new DeleteRangeRequest("0", "9"));

        var wide = sink.WaitFor(static update => update is { WatchId: 0, Created: false }, "the wide watcher");
        var narrow = sink.WaitFor(static update => update is { WatchId: 1, Created: false }, "the narrow watcher");
        Assert.Equal((false, 1500, 500), (wide.Canceled, wide.Events.Count, narrow.Events.Count));
    }

    [Fact]
    public async Task Member_that_has_released_its_index_fails_reads_but_passes_the_liveness_probe()
    {
        var node = new EdgeNode(TestActor).Node;
        node.Views.Current = node.View.WithoutIndex();

        var refusal = await FillAsync(_ => node.RangeAsync(All with { Serializable = true }).AsTask());
        Assert.Equal(EtcdError.TimeoutWaitAppliedIndex, refusal);
        Assert.Null(await new NodeInfo(node, "").TryReadAsync(serializable: true, CancellationToken.None));
    }

    [Fact]
    public async Task Watch_of_history_waits_while_the_index_is_released()
    {
        var (node, sink) = (await StartAsync(), new RecordingSink());
        var revision = (await node.PutAsync(PutOf("k", ""))).Revision;
        var view = node.View;
        node.Views.Current = view.WithoutIndex();
        var stream = await node.OpenWatchStreamAsync(sink);

        // The last watcher is created after the first has tried to read.
        for (var watchers = 1; watchers <= 3; watchers++)
        {
            stream.Tell(new CreateWatch(new WatchRange("a", "z")) { StartRevision = revision });
            sink.WaitUntil(updates => updates.Count(static update => update.Created) == watchers, "the watcher");
        }

        node.Views.Current = view;
        sink.WaitFor(static update => update is { WatchId: 0, Events.Count: 1 }, "the event");
    }

    [Fact]
    public async Task Restart_with_more_memory_clears_the_alarm()
    {
        var node = await StartAsync();
        await FillAsync(number => node.PutAsync(PutOf($"{number}", "")).AsTask());
        await UntilAsync(() => !node.Alarms.IsEmpty);

        Settings = Settings with { MemoryQuotaBytes = 2 * Quota };
        node = await RestartAsync();
        await UntilAsync(() => node.Alarms.IsEmpty);
        await node.PutAsync(PutOf("k", ""));
    }

    private static Credentials As(string user) => new(null, user);

    private static Task UntilAsync(Func<bool> holds)
        => Poll.UntilAsync("a change of the alarms", WaitTimeout, () => Task.FromResult(holds()));

    private static async Task<EtcdError> FillAsync(Func<int, Task> grow)
    {
        try
        {
            for (var number = 0; number < 1000; number++)
            {
                await grow(number);
            }

            return EtcdError.None;
        }
        catch (EtcdException refusal)
        {
            return refusal.Error;
        }
    }

    /// <summary>Starts a node on a store that was written with far more memory.</summary>
    private async Task<EtcdNode> InheritAsync(int puts, Func<int, string> keyOf, int quota = Quota)
    {
        Settings = Settings with { MemoryQuotaBytes = 100 * Quota };
        var node = await StartAsync();
        await Task.WhenAll(Enumerable.Range(0, puts).Select(put => node.PutAsync(PutOf(keyOf(put), "")).AsTask()));
        Settings = Settings with { MemoryQuotaBytes = quota, HeapBytes = Heap };
        return await RestartAsync();
    }

    private async Task<EtcdNode> RestartAsync()
    {
        Stop();
        var node = await StartAsync();
        await node.PublishAsync("member", []);
        return node;
    }

    private async Task<EtcdNode> StartWithUsersAsync()
    {
        var node = await StartAsync();
        foreach (var user in "a b root".Split(' '))
        {
            await node.AuthAsync(new AuthRequest.UserAdd(user, "", HasNoPassword: true), default);
        }

        await node.AuthAsync(new AuthRequest.UserGrantRole("root", "root"), default);
        await node.AuthAsync(new AuthRequest.Enable(), default);
        return node;
    }
}
