using System.Diagnostics;
using ActorEtcd.Client;
using ActorEtcd.Specs.Host.Member.Embedding;
using ActorEtcd.Specs.Support;
using Xunit;

namespace ActorEtcd.Specs.Host.Member.Api;

// Calls that are repeated, or made by many tasks at once.
public abstract partial class EtcdContract
{
    [Fact]
    public async Task Expiring_key_refreshed_by_many_tasks_lets_each_share_its_lease()
    {
        ReuseLeasesAfter(1);
        var leases = await Task.WhenAll(Enumerable.Range(1, 20).Select(n => Etcd.PutExpiringAsync("a", "1", n * Hour)));
        await Etcd.PutExpiringAsync("a", "2", Hour);

        await Task.WhenAll(leases.Select((lease, n) => Etcd.PutAsync($"companions/{n}", "1", lease)));

        Assert.Equal(20, await Etcd.CountAsync(EtcdRange.Prefix("companions/")));
    }

    [Fact]
    public async Task Expiring_keys_that_are_refreshed_reuse_only_their_own_leases_and_end_none()
    {
        ReuseLeasesAfter(1);
        HashSet<LeaseId> ofA = [], ofB = [];
        for (var round = 0; round < 6; round++)
        {
            ofA.Add(await Etcd.PutExpiringAsync("a", "1", Hour));
            ofB.Add(await Etcd.PutExpiringAsync("b", "1", Hour));
        }

        Assert.All([ofA, ofB], static leases => Assert.InRange(leases.Count, 2, 3));
        Assert.False(ofA.Overlaps(ofB));
        await Task.WhenAll(ofA.Union(ofB).Select((lease, n) => Etcd.PutAsync($"companions/{n}", "1", lease)));
    }

    [Fact]
    public async Task Expiring_key_on_a_reused_lease_gets_its_whole_time()
    {
        ReuseLeasesAfter(1);
        var first = await Etcd.PutExpiringAsync("a", "1", Hour);
        await Etcd.PutExpiringAsync("a", "2", Hour);
        var second = TimeSpan.FromSeconds(1);
        await Poll.UntilAsync("the lease to age", Application.WaitTimeout, async () =>
            await Etcd.TimeToLiveAsync(first) < Hour - second);
        var elapsed = Stopwatch.StartNew();

        var lease = await Etcd.PutExpiringAsync("a", "3", Hour);

        Assert.InRange((await Etcd.TimeToLiveAsync(lease))!.Value, Hour - second - elapsed.Elapsed, Hour);
    }

    [Fact]
    public async Task Expiring_key_with_a_fixed_deadline_reuses_a_lease_that_ends_then()
    {
        var clock = new ManualClock();
        Etcd.ExpiringLeases = new(clock) { ReplacedMax = 1 };
        HashSet<LeaseId> leases = [];
        for (; clock.Now < Hour; clock.Now += Hour / 6)
        {
            leases.Add(await Etcd.PutExpiringAsync("a", "1", Hour - clock.Now));
        }

        Assert.Equal(2, leases.Count);
    }

    [Fact]
    public async Task Expiring_put_reuses_no_lease_that_has_a_key_or_another_time_or_is_gone()
    {
        ReuseLeasesAfter(1);
        List<LeaseId> leases = [await Etcd.PutExpiringAsync("a", "1", Hour)];
        await Etcd.PutAsync("companion", "1", leases[0]);
        leases.Add(await Etcd.PutExpiringAsync("a", "2", 2 * Hour));
        await Etcd.RetryingStore.RevokeAsync(leases[1], CancellationToken.None);

        foreach (var hours in (int[])[3, 1, 2, 4])
        {
            leases.Add(await Etcd.PutExpiringAsync("a", "3", hours * Hour));
        }

        Assert.Equal(leases, leases.Distinct());
        Assert.Equal(2, await Etcd.CountAsync(EtcdRange.All));
    }

    [Fact]
    public async Task Expiring_key_whose_writer_revokes_the_earlier_leases_is_never_deleted()
    {
        ReuseLeasesAfter(2);
        for (var round = 0; round < 3; round++)
        {
            await Etcd.PutExpiringAsync("never revoked", "1", Hour);
        }

        Queue<LeaseId> leases = [];
        for (var round = 0; round < 6; round++)
        {
            leases.Enqueue(await Etcd.PutExpiringAsync("a", "1", Hour));
            if (leases.Count > 2)
            {
                await Etcd.RevokeLeaseAsync(leases.Dequeue());
            }

            Assert.NotNull(await Etcd.GetAsync("a"));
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

    private void ReuseLeasesAfter(int replaced)
        => Etcd.ExpiringLeases = new(TimeProvider.System) { ReplacedMax = replaced };

    private sealed class ManualClock : TimeProvider
    {
        public TimeSpan Now { get; set; }

        public override long TimestampFrequency => TimeSpan.TicksPerSecond;

        public override long GetTimestamp() => Now.Ticks;
    }
}
