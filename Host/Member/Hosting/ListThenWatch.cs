using System.Collections.Immutable;
using System.Runtime.CompilerServices;
using ActorEtcd.Concurrency;
using ActorEtcd.Messages;

namespace ActorEtcd.Client;

/// <summary>Implements <see cref="Etcd.ListAndWatchAsync"/>.</summary>
/// <param name="terminated">Cancelled when the store has stopped permanently. Until then an unavailable store is retried.</param>
internal sealed class ListThenWatch(IEtcd etcd, EtcdRange range, CancellationToken terminated)
{
    /// <summary>The number of keys in one response.</summary>
    public int PageSize { get; init; } = 500;

    public async IAsyncEnumerable<EtcdUpdate> RunAsync([EnumeratorCancellation] CancellationToken cancellationToken)
    {
        while (true)
        {
            var listing = await ListAsync(cancellationToken).ConfigureAwait(false);
            yield return listing;
            await foreach (var update in ChangesAsync(listing.Revision + 1, cancellationToken).ConfigureAwait(false))
            {
                yield return update;
            }
        }
    }

    private static bool IsTransient(Exception failure) => failure is NodeFailedException or EtcdException
    {
        Error: EtcdError.Compacted or EtcdError.Stopped or EtcdError.NoLeader or EtcdError.LeaderChanged or EtcdError.TooManyRequests
            or EtcdError.Timeout or EtcdError.TimeoutDueToLeaderFail or EtcdError.TimeoutDueToConnectionLost or EtcdError.TimeoutWaitAppliedIndex,
    };

    private static async Task<bool> MoveUnlessCompactedAsync(IAsyncEnumerator<EtcdEvent> events)
    {
        try
        {
            return await events.MoveNextAsync().ConfigureAwait(false);
        }
        catch (EtcdException failure) when (failure.Error == EtcdError.Compacted)
        {
            return false;
        }
    }

    private async Task<EtcdUpdate> ListAsync(CancellationToken cancellationToken)
    {
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, terminated);
        while (!terminated.IsCancellationRequested)
        {
            cancellationToken.ThrowIfCancellationRequested();
            try
            {
                return await ReadPagesAsync(stop.Token).ConfigureAwait(false);
            }
            catch (Exception failure) when (IsTransient(failure) || terminated.IsCancellationRequested)
            {
                await Task.Delay(Delays.Retry, stop.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
        }

        throw new EtcdException(EtcdError.Stopped);
    }

    private async Task<EtcdUpdate> ReadPagesAsync(CancellationToken cancellationToken)
    {
        // A transaction reports the revision that it read at, which the other pages then ask for.
        var first = await etcd.Transaction()
            .Then(new RangeRequest { Key = range.Start, RangeEnd = range.End, Limit = PageSize })
            .CommitAsync(cancellationToken).ConfigureAwait(false);
        var events = ImmutableArray.CreateBuilder<EtcdEvent>();
        var page = first.Entries.ToImmutableArray();
        while (true)
        {
            events.AddRange(page.Select(static entry => new EtcdEvent(IsDelete: false, entry)));
            if (page.Length < PageSize || range.End.IsEmpty)
            {
                return new EtcdUpdate(first.Revision, IsListing: true, events.DrainToImmutable());
            }

            var rest = EtcdRange.Between((byte[])[.. page[^1].Key.Span, 0], range.End);
            page = await etcd.RangeAsync(rest, PageSize, first.Revision, cancellationToken).ConfigureAwait(false);
        }
    }

    /// <summary>Groups the events of a watch by revision, and ends if the next one was compacted.</summary>
    private async IAsyncEnumerable<EtcdUpdate> ChangesAsync(long from, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        var events = etcd.WatchAsync(range, new EtcdWatchOptions { FromRevision = from }, stop.Token).GetAsyncEnumerator(stop.Token);
        var next = MoveUnlessCompactedAsync(events);
        try
        {
            while (await next.ConfigureAwait(false))
            {
                // A watch receives whole revisions and never waits within one, so a pending read means that the revision is complete.
                var revision = events.Current.Revision;
                var changes = ImmutableArray.CreateBuilder<EtcdEvent>();
                do
                {
                    changes.Add(events.Current);
                    next = MoveUnlessCompactedAsync(events);
                }
                while (next is { IsCompletedSuccessfully: true, Result: true } && events.Current.Revision == revision);

                yield return new EtcdUpdate(revision, IsListing: false, changes.DrainToImmutable());
            }
        }
        finally
        {
            // An enumerator cannot be disposed while a read is pending.
            await stop.CancelAsync().ConfigureAwait(false);
            await ((Task)next).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            await events.DisposeAsync().ConfigureAwait(false);
        }
    }
}
