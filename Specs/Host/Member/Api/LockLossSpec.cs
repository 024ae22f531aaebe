using ActorEtcd.Auth;
using ActorEtcd.Client;
using ActorEtcd.Messages;
using ActorEtcd.Specs.Host.Member.Embedding;
using ActorEtcd.Specs.Support;
using ActorEtcd.TestKit;
using Akka.Actor;
using Akka.Coordination;
using Akka.Hosting;
using Xunit;

namespace ActorEtcd.Specs.Host.Member.Api;

/// <summary>Each way in which the holder of an embedded lock or an Akka lease loses it.</summary>
public sealed class LockLossSpec : IDisposable
{
    // No renewal and no deadline falls within a spec, so neither can be what reports the loss.
    private const string LongLease = "akka.etcd.coordination { heartbeat-timeout = 60m, heartbeat-interval = 20m, lease-operation-timeout = 60s }";

    private static readonly TimeSpan LongTtl = TimeSpan.FromHours(1);
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(60);

    private readonly TempDir _data = new();
    private readonly TaskCompletionSource<Exception?> _leaseLost = new(TaskCreationOptions.RunContinuationsAsynchronously);

    [Fact]
    public async Task Partitioned_holders_lose_before_others_acquire()
    {
        // The interval does not divide the timeout: a holder that checked only at each heartbeat would be late.
        await using var cluster = await EtcdCluster.StartAsync(3, 1, static akka => akka.AddHocon(
            "akka.etcd.coordination { heartbeat-interval = 2900ms, heartbeat-timeout = 6s }", HoconAddMode.Prepend));
        var leader = await cluster.LeaderAsync();
        var follower = cluster.Members.First(member => member != leader);
        var (first, second) = (LeaseOf(follower.System, "first"), LeaseOf(leader.System, "second"));
        await Poll.UntilAsync("the first acquisition", Timeout, () => first.Acquire(cause => _leaseLost.TrySetResult(cause)));
        var fence = first.FencingRevision;
        var held = await Poll.UntilAsync<EtcdHeldKey>("the lock", Timeout, async () => await follower.Etcd.LockAsync("job", TimeSpan.FromSeconds(6)));

        cluster.Partition(follower);

        await Poll.UntilAsync("the second acquisition", Timeout, second.Acquire);
        Assert.False(first.CheckLease());
        Assert.True(second.FencingRevision > fence);
        await using var next = await leader.Etcd.LockAsync("job", LongTtl).WaitAsync(Timeout);
        Assert.False(held.IsHeld);
        Assert.True(next.FencingRevision > held.FencingRevision);
        Assert.IsType<LeaseTimeoutException>(await _leaseLost.Task.WaitAsync(Timeout));
    }

    [Fact]
    public async Task Termination_of_the_actor_system_ends_holders_waiters_and_observers()
    {
        await using var application = Application.Start(_data, LongLease);
        var (held, lease) = await HoldBothAsync(application);
        var lost = held.Lost;
        var waiting = application.Etcd.LockAsync("job", LongTtl);
        var observing = application.Etcd.LeadersAsync("job").ToListAsync().AsTask();
        await UntilQueuedAsync(application, 2);

        await CoordinatedShutdown.Get(application.System).Run(CoordinatedShutdown.ClusterDowningReason.Instance);

        // Akka does not wait for its termination callbacks. The leases have an hour left.
        await UntilCancelledAsync(lost);
        Assert.IsType<LeaseException>(await _leaseLost.Task.WaitAsync(Timeout));
        Assert.False(lease.CheckLease());
        Assert.Equal(EtcdError.Stopped, (await Assert.ThrowsAsync<EtcdException>(() => waiting.WaitAsync(Timeout))).Error);
        Assert.Equal(EtcdError.Stopped, (await Assert.ThrowsAsync<EtcdException>(() => observing.WaitAsync(Timeout))).Error);
        await held.DisposeAsync();
    }

    [Fact]
    public async Task Paused_holders_see_the_loss_before_any_timer_fires()
    {
        await using var application = Application.Start(_data, LongLease);
        var clock = new SkewedClock();
        application.Etcd.SessionTime = clock;
        var (held, lease) = await HoldBothAsync(application);
        var kept = await application.Etcd.GrantLeaseAsync(LongTtl);
        clock.Jump(LongTtl * 0.8);
        Assert.True(held.IsHeld && lease.CheckLease());

        clock.Jump(LongTtl * 0.1);

        Assert.False(held.IsHeld);
        Assert.False(lease.CheckLease());
        Assert.True(kept.Lost.IsCancellationRequested);
    }

    [Theory]
    [InlineData("delete")]
    [InlineData("revoke")]
    [InlineData("overwrite")]
    public async Task Holders_learn_that_another_client_took_their_key(string how)
    {
        await using var application = Application.Start(_data, LongLease);
        var etcd = application.Etcd;
        var (held, lease) = await HoldBothAsync(application);
        var keys = await etcd.RangeAsync(EtcdRange.All);
        Assert.Equal(("/akka/leases/job", $"job/{keys[1].Lease}"), (keys[0].Key.ToString(), keys[1].Key.ToString()));
        Assert.Equal((keys[0].ModRevision, keys[1].CreateRevision), (lease.FencingRevision!.Value, held.FencingRevision));

        await using var other = await etcd.GrantLeaseAsync(LongTtl);
        foreach (var key in keys)
        {
            Task taking = how switch
            {
                "delete" => etcd.DeleteAsync(key.Key),
                "revoke" => (await etcd.Node).LeaseRevokeAsync(key.Lease, Credentials.Internal).AsTask(),
                _ => etcd.PutAsync(key.Key, key.Value, key.Key == held.Key ? other.Id : LeaseId.None),
            };
            await taking;
        }

        await UntilCancelledAsync(held.Lost);
        Assert.Null(await _leaseLost.Task.WaitAsync(Timeout));
        Assert.Null(lease.FencingRevision);
    }

    [Fact]
    public async Task Waiter_whose_key_was_deleted_does_not_get_the_lock()
    {
        await using var application = Application.Start(_data);
        var held = await application.Etcd.LockAsync("job", LongTtl);
        var waiting = application.Etcd.LockAsync("job", LongTtl);
        await UntilQueuedAsync(application, 2);

        await application.Etcd.DeleteAsync((await application.Etcd.GetPrefixAsync("job/")).Single(entry => entry.Key != held.Key).Key);
        await held.DisposeAsync();

        Assert.Equal(EtcdError.LeaseNotFound, (await Assert.ThrowsAsync<EtcdException>(() => waiting.WaitAsync(Timeout))).Error);
    }

    [Fact]
    public async Task Node_failure_ends_only_the_sessions_whose_deadline_passes_before_the_restart()
    {
        await using var application = Application.Start(_data);
        var etcd = application.Etcd;
        var held = await etcd.LockAsync("job", LongTtl);
        var waiting = etcd.LockAsync("job", LongTtl);
        await UntilQueuedAsync(application, 2);
        var brief = await etcd.GrantLeaseAsync(TimeSpan.FromSeconds(2));
        await (await etcd.Node).CompactAsync(new CompactionRequest(await etcd.PutAsync("other", "1")));

        application.Break();
        await UntilCancelledAsync(brief.Lost);
        await Poll.UntilAsync("the node to fail", Timeout, () => Task.FromResult(!etcd.Health.IsHealthy));
        await etcd.RestartAsync().WaitAsync(Timeout);

        Assert.True(held.IsHeld);
        Assert.False(waiting.IsCompleted);
        await etcd.DeleteAsync(held.Key);
        await UntilCancelledAsync(held.Lost);
        Assert.True((await waiting.WaitAsync(Timeout)).IsHeld);
    }

    public void Dispose() => _data.Dispose();

    private static EtcdLease LeaseOf(ActorSystem system, string owner)
        => (EtcdLease)LeaseProvider.Get(system).GetLease("job", "akka.etcd.coordination", owner);

    private static Task UntilCancelledAsync(CancellationToken lost) => Poll.UntilAsync("the loss", Timeout, () => Task.FromResult(lost.IsCancellationRequested));

    private static Task UntilQueuedAsync(Application application, int count)
        => Poll.UntilAsync($"{count} queued keys", Timeout, async () => await application.Etcd.CountAsync(EtcdRange.Prefix("job/")) == count);

    private async Task<(EtcdHeldKey Held, EtcdLease Lease)> HoldBothAsync(Application application)
    {
        var held = await application.Etcd.LockAsync("job", LongTtl);
        var lease = LeaseOf(application.System, "me");
        Assert.True(await lease.Acquire(cause => _leaseLost.TrySetResult(cause)));
        return (held, lease);
    }
}
