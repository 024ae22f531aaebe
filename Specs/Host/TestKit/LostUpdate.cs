using ActorEtcd.Client;
using ActorEtcd.TestKit;
using Xunit;

namespace ActorEtcd.Specs.Host.TestKit;

/// <summary>Reads a counter and writes the next number, which takes a comparison.</summary>
internal sealed class LostUpdate : PlantedApplication
{
    private int _acknowledged;

    public override async Task CheckAsync(EtcdCluster cluster)
    {
        var acknowledged = Volatile.Read(ref _acknowledged);
        var visits = await ReadAsync(cluster, static etcd => etcd.GetJsonAsync<int>("visits"));
        Assert.True(visits >= acknowledged, $"counted {visits} of {acknowledged} visits");
    }

    protected override async Task StepAsync(IEtcd etcd, CancellationToken stop)
    {
        if (IsWrong)
        {
            var visits = await etcd.GetJsonAsync<int>("visits", cancellationToken: stop);
            await etcd.PutJsonAsync("visits", visits + 1, cancellationToken: stop);
        }
        else
        {
            await etcd.UpdateAsync<int>("visits", static visits => visits + 1, cancellationToken: stop);
        }

        Interlocked.Increment(ref _acknowledged);
    }
}
