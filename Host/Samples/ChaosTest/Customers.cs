using System.Collections.Concurrent;
using ActorEtcd.Samples.BoxOffice;
using ActorEtcd.TestKit;
using Akka.Actor;
using Akka.Hosting;

namespace ActorEtcd.Samples.ChaosTest;

/// <summary>One customer for each show. Each repeats an order, through one instance after another, until it is acknowledged.</summary>
internal sealed class Customers : IDisposable
{
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(200);
    private static readonly TimeSpan AskTimeout = TimeSpan.FromSeconds(2);

    private readonly EtcdCluster _cluster;
    private readonly Task _buying;
    private volatile bool _isFinishing;
    private volatile bool _isDisposed;

    public Customers(EtcdCluster cluster)
    {
        _cluster = cluster;
        _buying = Task.WhenAll(Show.Names.Select(BuyAsync));
    }

    public ConcurrentQueue<Ticket> Tickets { get; } = [];

    /// <summary>Completes the open orders, so that every order that was sent has its ticket.</summary>
    public async Task<Ticket[]> FinishAsync()
    {
        _isFinishing = true;
        await _buying;
        return [.. Tickets];
    }

    public void Dispose() => _isDisposed = true;

    private async Task BuyAsync(string show)
    {
        var (order, isOpen) = (1, false);
        for (var attempt = 0; !_isDisposed && (isOpen || !_isFinishing); attempt++)
        {
            await Task.Delay(Pause);
            try
            {
                isOpen = true;
                var instance = _cluster.Instances[attempt % _cluster.Instances.Count];
                Tickets.Enqueue(await ActorRegistry.For(instance.System).Get<Show>().Ask<Ticket>(new Buy(show, $"order-{order}"), AskTimeout));
                (order, isOpen) = (order + 1, false);
            }
            catch (Exception)
            {
                // That instance is down or cut off, and the order may or may not have been stored.
            }
        }
    }
}
