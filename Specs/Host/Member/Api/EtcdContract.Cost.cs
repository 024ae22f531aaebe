using System.Diagnostics;
using ActorEtcd.Client;
using ActorEtcd.Host.Api.Backends;
using Xunit;

namespace ActorEtcd.Specs.Host.Member.Api;

// Calls that are repeated, or made by many tasks at once.
public abstract partial class EtcdContract
{
    [Fact]
    public async Task Expiring_key_refreshed_by_many_tasks_lets_each_share_its_lease()
    {
        Etcd.Sweeper = new(new SweepClock());
        var leases = await Task.WhenAll(Enumerable.Range(1, 20).Select(n => Etcd.PutExpiringAsync("a", "1", n * Hour)));
        await Etcd.PutExpiringAsync("a", "2", Hour);

        await Task.WhenAll(leases.Select((lease, n) => Etcd.PutAsync($"companions/{n}", "1", lease)));

        Assert.Equal(20, await Etcd.CountAsync(EtcdRange.Prefix("companions/")));
    }

    [Fact]
    public async Task Expiring_keys_that_are_refreshed_or_deleted_leave_few_leases()
    {
        Etcd.Sweeper = new(new SweepClock()) { SparedMax = 4 };
        List<LeaseId> leases = [await Etcd.PutExpiringAsync("shared", "1", Hour)];
        await Etcd.PutAsync("companion", "1", leases[0]);
        for (var round = 0; round < 10; round++)
        {
            leases.Add(await Etcd.PutExpiringAsync("shared", "1", Hour));
            leases.Add(await Etcd.PutExpiringAsync($"deleted/{round}", "1", Hour));
            await Etcd.DeleteAsync($"deleted/{round}");
        }

        Assert.InRange((await LiveAsync(leases)).Count, 2, 7);
        Assert.Equal(2, await Etcd.CountAsync(EtcdRange.All));
    }

    [Fact]
    public async Task Expiring_lease_that_had_many_keys_is_checked_in_parts_and_then_revoked()
    {
        var clock = new SweepClock();
        Etcd.Sweeper = new(clock);
        var lease = await Etcd.GrantExpiringLeaseAsync(Hour);
        await Enumerable.Range(0, 2 * LeaseSweeper.ReadsPerCheckMax)
            .Aggregate(Etcd.Transaction(), (txn, n) => txn.ThenPut($"batch/{n}", "1", lease)).CommitAsync();
        await Etcd.Transaction().ThenDelete(EtcdRange.Prefix("batch/")).CommitAsync();

        foreach (var isLastPart in new[] { false, true })
        {
            clock.Now += LeaseSweeper.Grace;
            await Etcd.PutExpiringAsync("a", "1", Hour);
            Assert.Equal(isLastPart, await Etcd.TimeToLiveAsync(lease) is null);
        }
    }

    [Fact]
    public async Task Expiring_lease_that_gets_a_key_during_its_check_is_spared()
    {
        await AttachDuringAsync("lease_ttl", isAtEnd: true);

        Assert.NotNull(await Etcd.GetAsync("companion"));
    }

    [Fact]
    public Task Expiring_lease_that_is_being_revoked_refuses_a_key()
        => RefusedAsync(EtcdError.LeaseNotFound, () => AttachDuringAsync("lease_revoke", isAtEnd: false));

    [Fact]
    public async Task Expiring_put_over_a_foreign_lease_does_not_revoke_it()
    {
        Etcd.Sweeper = new(new SweepClock());
        await using var kept = await Etcd.GrantLeaseAsync(Hour);
        var another = await Etcd.PutExpiringAsync("another", "1", Hour);
        await Etcd.DeleteAsync("another");
        foreach (var lease in new[] { kept.Id, another })
        {
            await Etcd.PutAsync("a", "1", lease);
            await Etcd.PutExpiringAsync("a", "2", Hour);
            Assert.NotNull(await Etcd.TimeToLiveAsync(lease));
        }
    }

    [Fact]
    public async Task Json_updates_by_many_tasks_take_one_attempt_each()
    {
        var attempts = 0;

        await Task.WhenAll(Enumerable.Range(0, 50).Select(_ => Etcd.UpdateAsync<int>("count", count =>
        {
            Interlocked.Increment(ref attempts);
            return count + 1;
        })));

        Assert.Equal((50, 50), (attempts, await Etcd.GetJsonAsync<int>("count")));
    }

    [Fact]
    public async Task Json_update_after_another_clients_write_starts_from_that_value()
    {
        var updated = await Etcd.UpdateAsync<int>("count", count =>
        {
            Etcd.CompareAndSwapAsync("count", null, "10").Wait();
            return count + 1;
        });

        Assert.Equal((11, 11), (updated, await Etcd.GetJsonAsync<int>("count")));
    }

    private async Task<List<LeaseId>> LiveAsync(IEnumerable<LeaseId> leases) => await leases.ToAsyncEnumerable()
        .Where(async (lease, stop) => await Etcd.TimeToLiveAsync(lease, stop) is not null).ToListAsync();

    /// <summary>Holds the sweep of an empty lease at one of its requests, and attaches a key meanwhile.</summary>
    private async Task AttachDuringAsync(string operation, bool isAtEnd)
    {
        var clock = new SweepClock();
        Etcd.Sweeper = new(clock);
        var lease = await Etcd.PutExpiringAsync("a", "1", Hour);
        await Etcd.DeleteAsync("a");
        clock.Now += LeaseSweeper.Grace;
        var isSweep = new AsyncLocal<bool> { Value = true };
        Task? attached = null;
        using var listener = new ActivityListener
        {
            ShouldListenTo = static source => source.Name == EtcdTelemetry.ActivitySourceName,
            Sample = (ref _) => isSweep.Value ? ActivitySamplingResult.AllData : ActivitySamplingResult.None,
            ActivityStarted = isAtEnd ? null : Attach,
            ActivityStopped = isAtEnd ? Attach : null,
        };
        ActivitySource.AddActivityListener(listener);

        await Etcd.PutExpiringAsync("a", "2", Hour);
        await attached!;

        void Attach(Activity span)
        {
            if (isSweep.Value && span.OperationName == operation)
            {
                isSweep.Value = false;
                attached = Task.Run(() => Etcd.Transaction().ThenPut("companion", "1", lease).CommitAsync());
                Task.WaitAny(attached);
            }
        }
    }

    private sealed class SweepClock : TimeProvider
    {
        public TimeSpan Now { get; set; }

        public override long TimestampFrequency => TimeSpan.TicksPerSecond;

        public override long GetTimestamp() => Now.Ticks;
    }
}
