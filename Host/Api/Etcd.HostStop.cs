using System.Runtime.CompilerServices;
using ActorEtcd.Concurrency;
using Microsoft.Extensions.Hosting;

#pragma warning disable IDE0130 // The namespace is part of a released name.
namespace ActorEtcd.Client;

// The end of endless sequences in a host that stops when the actor system has terminated.
public abstract partial class Etcd
{
    /// <summary>Akka.Hosting stops its host at once. Other hosts may outlive their actor system.</summary>
    private static readonly TimeSpan HostStopTimeout = TimeSpan.FromSeconds(10);

    private volatile IHostApplicationLifetime? _host;

    /// <param name="host">Null if the application has none.</param>
    internal Etcd StopWith(IHostApplicationLifetime? host)
    {
        _host = host;
        return this;
    }

    /// <summary>
    /// The store ends before the host cancels its services. The host takes anything for a crash that a background
    /// service throws, except for a cancellation after the stop has begun.
    /// </summary>
    private async IAsyncEnumerable<T> UntilHostStopsAsync<T>(
        IAsyncEnumerable<T> sequence, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        var items = sequence.GetAsyncEnumerator(cancellationToken);
        await using (items.ConfigureAwait(false))
        {
            while (true)
            {
                try
                {
                    if (!await items.MoveNextAsync().ConfigureAwait(false))
                    {
                        yield break;
                    }
                }
                catch (EtcdException end) when (end.Error == EtcdError.Stopped && cancellationToken.CanBeCanceled)
                {
                    await ThrowIfHostStopsAsync(end, cancellationToken).ConfigureAwait(false);
                    throw;
                }

                yield return items.Current;
            }
        }
    }

    private async Task ThrowIfHostStopsAsync(EtcdException end, CancellationToken cancellationToken)
    {
        if (_host is { ApplicationStopping: var stopping })
        {
            using var either = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, stopping);
            await SessionTime.DelayAsync(HostStopTimeout, either.Token)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            cancellationToken.ThrowIfCancellationRequested();
            if (stopping.IsCancellationRequested)
            {
                throw new OperationCanceledException("the host is stopping with its actor system", end, stopping);
            }
        }
    }
}
