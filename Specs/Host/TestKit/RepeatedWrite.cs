using ActorEtcd.Client;
using ActorEtcd.TestKit;
using Xunit;

namespace ActorEtcd.Specs.Host.TestKit;

/// <summary>Counts each order at most once. The test kit's page quotes this.</summary>
internal sealed class RepeatedWrite : PlantedApplication
{
    private int _orders;

    public override async Task CheckAsync(EtcdCluster cluster)
    {
        var sold = await ReadAsync(cluster, static etcd => etcd.GetJsonAsync<int>("sold"));
        var orders = Volatile.Read(ref _orders);
        Assert.True(sold <= orders, $"sold {sold} tickets for {orders} orders");
    }

    protected override Task StepAsync(IEtcd etcd, CancellationToken stop)
    {
        Interlocked.Increment(ref _orders);
        return IsWrong ? SellAsync(etcd) : SellOnceAsync(etcd);
    }

    private static async Task SellAsync(IEtcd etcd)
    {
        try
        {
            await etcd.UpdateAsync<int>("sold", sold => sold + 1);
        }
        catch (EtcdException)
        {
            await etcd.UpdateAsync<int>("sold", sold => sold + 1);
        }
    }

    private static async Task SellOnceAsync(IEtcd etcd)
    {
        try
        {
            await etcd.UpdateAsync<int>("sold", sold => sold + 1);
        }
        catch (EtcdException failure) when (!failure.MayHaveBeenApplied)
        {
            await etcd.UpdateAsync<int>("sold", sold => sold + 1);
        }
    }
}
