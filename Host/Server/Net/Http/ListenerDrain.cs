using System.Diagnostics.CodeAnalysis;
using ActorEtcd.Host.Server.Net.Budgets;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Server.Kestrel.Core;

namespace ActorEtcd.Host.Server.Net.Http;

/// <summary>Tells the connections of a listener that it is draining, and counts those that are still open.</summary>
[SuppressMessage("Reliability", "CA1001", Justification = "A token source without a timer holds no resources.")]
internal sealed class ListenerDrain(TimeSpan notice)
{
    public static readonly TimeSpan DefaultNotice = TimeSpan.FromMilliseconds(250);

    private readonly CancellationTokenSource _started = new();
    private readonly TaskCompletionSource _allClosed = new(TaskCreationOptions.RunContinuationsAsynchronously);

    // The listener counts as one until it has stopped accepting, so that zero is final.
    private int _open = 1;

    public CancellationToken Started => _started.Token;

    /// <summary>Called for each accepted connection.</summary>
    public void Opened() => Interlocked.Increment(ref _open);

    /// <summary>Called for a connection that closes before Kestrel receives it.</summary>
    public void Closed()
    {
        if (Interlocked.Decrement(ref _open) == 0)
        {
            _allClosed.TrySetResult();
        }
    }

    /// <summary>Counts the connections that close in Kestrel, and releases their budgets. Must be the first middleware.</summary>
    public void Track(ListenOptions listen) => listen.Use(next => async connection =>
    {
        ClientAccount account = connection.Features.GetRequiredFeature<ClientAccount>();
        try
        {
            await next(connection);
        }
        finally
        {
            account.Close();
            Closed();
        }
    });

    /// <summary>Starts the drain and waits until all connections have closed, at most for the notice. The ports must have stopped accepting.</summary>
    public async Task RunAsync(CancellationToken deadline)
    {
        if (!_started.IsCancellationRequested)
        {
            await _started.CancelAsync();
            Closed();
        }

        await _allClosed.Task.WaitAsync(notice, deadline).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }
}
