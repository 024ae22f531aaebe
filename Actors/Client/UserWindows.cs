using System.Runtime.CompilerServices;
using ActorEtcd.Auth;

namespace ActorEtcd.Client;

/// <summary>
/// Lets only a window of each user's requests into a queue that refuses everybody when it is full. The rest waits
/// here, bounded by the client budgets. Thread-safe.
/// </summary>
internal sealed class UserWindows
{
    public const int Size = 1024;

    private static readonly object Unidentified = new();

    private readonly ConditionalWeakTable<object, SemaphoreSlim> _windows = [];

    /// <param name="user">Null for requesters who are not identified yet. They share one window.</param>
    /// <exception cref="EtcdException">The window stayed full until the timeout.</exception>
    public async ValueTask<T> RunAsync<T>(AuthUser? user, TimeSpan timeout, Func<ValueTask<T>> request)
    {
        var window = _windows.GetValue(user ?? Unidentified, static _ => new SemaphoreSlim(Size));
        if (!await window.WaitAsync(timeout).ConfigureAwait(false))
        {
            throw new EtcdException(EtcdError.Timeout);
        }

        try
        {
            return await request().ConfigureAwait(false);
        }
        finally
        {
            window.Release();
        }
    }
}
