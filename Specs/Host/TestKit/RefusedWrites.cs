using System.Collections.Concurrent;
using ActorEtcd.Client;
using ActorEtcd.TestKit;
using Xunit;

namespace ActorEtcd.Specs.Host.TestKit;

/// <summary>Checks that no write is ever found whose error said that it was not applied.</summary>
internal sealed class RefusedWrites : PlantedApplication
{
    private readonly ConcurrentDictionary<Bytes, EtcdError> _refused = [];

    public int Count => _refused.Count;

    public override async Task CheckAsync(EtcdCluster cluster)
    {
        var stored = await ReadAsync(cluster, static etcd => etcd.RangeAsync(EtcdRange.Prefix("writes/")));
        Assert.Empty(_refused.IntersectBy(stored.Select(static entry => entry.Key), static refused => refused.Key));
    }

    // Does not wait, so that each fault meets writes in every state.
    protected override Task StepAsync(IEtcd etcd, CancellationToken stop)
    {
        _ = PutAsync(etcd, $"writes/{Guid.NewGuid():N}").Observed();
        return Task.CompletedTask;
    }

    private async Task PutAsync(IEtcd etcd, Bytes key)
    {
        try
        {
            await etcd.PutAsync(key, "1");
        }
        catch (EtcdException failure) when (!failure.MayHaveBeenApplied)
        {
            _refused[key] = failure.Error;
        }
    }
}
