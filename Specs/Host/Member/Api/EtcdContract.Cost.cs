using ActorEtcd.Client;
using Xunit;

namespace ActorEtcd.Specs.Host.Member.Api;

// Calls that are repeated, or made by many tasks at once.
public abstract partial class EtcdContract
{
    [Fact]
    public async Task Expiring_key_refreshed_by_many_tasks_keeps_one_lease()
    {
        var leases = await Task.WhenAll(Enumerable.Range(1, 50).Select(n => Etcd.PutExpiringAsync("a", "1", n * Hour)));

        Assert.Equal((await Etcd.GetAsync("a"))!.Lease, Assert.Single(await LiveAsync(leases)));
    }

    [Fact]
    public async Task Expiring_key_that_is_deleted_or_shares_its_lease_leaves_no_empty_leases()
    {
        List<LeaseId> leases = [];
        for (var round = 0; round < 4; round++)
        {
            leases.Add(await Etcd.PutExpiringAsync("deleted", "1", Hour));
            await Etcd.DeleteAsync("deleted");
            leases.Add(await Etcd.PutExpiringAsync("shared", "1", Hour));
            Assert.Equal(round > 0, await Etcd.GetAsync("companion") is not null);
            await Etcd.PutAsync("companion", "1", leases[^1]);
        }

        Assert.Equal(leases[^3..], await LiveAsync(leases));
    }

    [Fact]
    public async Task Expiring_put_over_a_foreign_lease_does_not_revoke_it()
    {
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
}
