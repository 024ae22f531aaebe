using ActorEtcd.Client;
using Microsoft.Extensions.Options;

namespace ActorEtcd.Samples.Cart;

/// <summary>The leader's job: it writes a report every second.</summary>
internal sealed class Stocktaking(IEtcd etcd, IOptions<EtcdOptions> store) : IEtcdLeaderWorker
{
    public const string Key = "stocktaking";

    public async Task RunAsync(IEtcdHeldKey term, CancellationToken cancellationToken)
    {
        for (var round = 1; ; round++)
        {
            // The condition keeps a leader that was paused from overwriting its successor's report.
            await etcd.Transaction()
                .IfExists(term.Key)
                .ThenPut(Key, $"{store.Value.Name}: round {round}, fencing revision {term.FencingRevision}")
                .CommitAsync(cancellationToken);
            await Task.Delay(TimeSpan.FromSeconds(1), cancellationToken);
        }
    }
}
