using System.Net;
using System.Net.Sockets;

namespace ActorEtcd.Host.Client.Dialing;

/// <summary>The staggered connection attempts of RFC 8305, "Happy Eyeballs".</summary>
internal static class AddressRace
{
    /// <summary>The next attempt starts after this time, or as soon as one fails.</summary>
    public static readonly TimeSpan AttemptDelay = TimeSpan.FromMilliseconds(250);

    /// <summary>
    /// Gives the first connection, and ends all other attempts. If all fail, it fails as the last, unless that one only
    /// shows that this machine lacks IPv6.
    /// </summary>
    public static Task<T> RunAsync<T>(
        IEnumerable<IPAddress> addresses,
        Func<IPAddress, CancellationToken, Task<T>> connect,
        TimeProvider time,
        CancellationToken cancellation)
        where T : IDisposable
    {
        return RaceAsync(addresses, connect, WaitAsync, cancellation);

        Task WaitAsync(Task[] running, TimeSpan delay, CancellationToken token)
            => Task.WhenAny([.. running, Task.Delay(delay, time, token)]);
    }

    /// <summary>The same race on the caller's thread. It needs neither the thread pool nor its timers.</summary>
    public static T Run<T>(
        IEnumerable<IPAddress> addresses,
        Func<IPAddress, CancellationToken, Task<T>> connect,
        CancellationToken cancellation)
        where T : IDisposable
    {
        return RaceAsync(addresses, connect, Block, cancellation).GetAwaiter().GetResult();

        static Task Block(Task[] running, TimeSpan delay, CancellationToken token)
            => Task.FromResult(Task.WaitAny(running, (int)delay.TotalMilliseconds, token));
    }

    /// <param name="wait">Ends with an attempt or after the delay. All else that is awaited has ended.</param>
    private static async Task<T> RaceAsync<T>(
        IEnumerable<IPAddress> addresses,
        Func<IPAddress, CancellationToken, Task<T>> connect,
        Func<Task[], TimeSpan, CancellationToken, Task> wait,
        CancellationToken cancellation)
        where T : IDisposable
    {
        var waiting = new Queue<IPAddress>(AlternateFamilies(addresses));
        if (waiting.Count == 0)
        {
            throw new SocketException((int)SocketError.AddressFamilyNotSupported);
        }

        using var race = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        Dictionary<Task<T>, IPAddress> running = [];
        Task<T>? failed = null;
        try
        {
            while (true)
            {
                cancellation.ThrowIfCancellationRequested();
                if (waiting.TryDequeue(out var address))
                {
                    running.Add(connect(address, race.Token), address);
                }

                var delay = waiting.Count > 0 ? AttemptDelay : Timeout.InfiniteTimeSpan;
                await wait([.. running.Keys], delay, race.Token).ConfigureAwait(false);
                var attempt = running.Keys.FirstOrDefault(static each => each.IsCompleted);
                if (attempt is null || !running.Remove(attempt, out var tried))
                {
                    continue;
                }

                if (attempt.IsCompletedSuccessfully)
                {
                    return await attempt.ConfigureAwait(false);
                }

                failed = LacksIPv6(tried, attempt.Exception?.InnerException) ? failed ?? attempt : attempt;
                if (running.Count + waiting.Count == 0)
                {
                    return await failed.ConfigureAwait(false);
                }
            }
        }
        finally
        {
            race.Cancel();
            running.Keys.ToList().ForEach(static loser => _ = DiscardAsync(loser));
        }
    }

    // With IPv4, the first code means that the ports have run out, which a proxy must not blame on its endpoint.
    private static bool LacksIPv6(IPAddress address, Exception? failure)
        => address.AddressFamily == AddressFamily.InterNetworkV6
            && failure is SocketException
            {
                SocketErrorCode: SocketError.AddressNotAvailable or SocketError.NetworkUnreachable,
            };

    // If a firewall drops one family, its addresses delay the other by only one attempt.
    private static IEnumerable<IPAddress> AlternateFamilies(IEnumerable<IPAddress> addresses) => addresses
        .GroupBy(static address => address.AddressFamily)
        .SelectMany(static family => family.Index())
        .OrderBy(static ranked => ranked.Index)
        .Select(static ranked => ranked.Item);

    private static async Task DiscardAsync<T>(Task<T> attempt)
        where T : IDisposable
    {
        await ((Task)attempt).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (attempt.IsCompletedSuccessfully)
        {
            (await attempt.ConfigureAwait(false)).Dispose();
        }
    }
}
