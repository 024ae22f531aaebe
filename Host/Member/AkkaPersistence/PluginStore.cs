using System.Runtime.CompilerServices;
using ActorEtcd.Client;
using ActorEtcd.Host.Api.Backends;
using ActorEtcd.Host.Client.Retry;
using ActorEtcd.Host.Member.Api;
using ActorEtcd.Messages;
using Akka.Actor;

namespace ActorEtcd.Host.Member.AkkaPersistence;

/// <summary>
/// The plug-in's access to the store. A transaction is sent again after any outage, also if its outcome is unknown, so each one must be
/// safe to apply twice. Reads use the latest revision, which compaction never removes.
/// </summary>
internal class PluginStore(ActorSystem system, PluginSettings settings)
{
    public const int PageKeys = 512;

    private static readonly Backoff Retry = new(TimeSpan.FromMilliseconds(20), TimeSpan.FromMilliseconds(500));

    private readonly Etcd _etcd = Etcd.Get(system);
    private readonly Lock _gate = new();
    private readonly SpaceGuard _space = new(Etcd.Get(system).Space, settings, Etcd.Get(system).SessionTime);
    private long _revision;
    private long _refusedBytes;

    public PluginSettings Settings => settings;

    public IStoreFaults? Faults => _etcd.Faults;

    public KeyLayout Keys => settings.Keys;

    /// <summary>The highest revision in a response so far.</summary>
    public long Revision => Volatile.Read(ref _revision);

    /// <summary>Receives a <see cref="RevisionSeen"/> before the response that raised <see cref="Revision"/> is returned.</summary>
    public IActorRef? Plugin { get; init; }

    /// <summary>The size of the last write, up to that of one request, if it was refused for lack of space; otherwise 0.</summary>
    public long RefusedBytes => Volatile.Read(ref _refusedBytes);

    /// <summary>Exposes a step of a persistent actor to the test kit's faults.</summary>
    public Task RunAsync(PersistenceStep step, string id, Func<Task> run) => Faults?.RunAsync(step, id, run) ?? run();

    public EtcdTransaction Transaction() => _etcd.Transaction();

    public Task<EtcdTransactionResult> CommitAsync(EtcdTransaction transaction, CancellationToken cancellationToken)
        => CommitAsync(transaction, settings.Timeout, cancellationToken);

    public async Task<EtcdTransactionResult> CommitAsync(EtcdTransaction transaction, TimeSpan timeout, CancellationToken cancellationToken)
        => Observe(await RetryAsync(limit => SendAsync(transaction, limit), timeout, cancellationToken).ConfigureAwait(false));

    /// <inheritdoc cref="SpaceGuard.AdmitAsync(long, bool, CancellationToken)"/>
    public async Task<IDisposable> AdmitAsync(long bytes, bool helpsToFreeSpace, TimeSpan timeout, CancellationToken cancellationToken)
    {
        try
        {
            var admission = await RetryAsync(limit => _space.AdmitAsync(bytes, helpsToFreeSpace, limit), timeout, cancellationToken).ConfigureAwait(false);
            Volatile.Write(ref _refusedBytes, 0);
            return admission;
        }
        catch (EtcdException full) when (full.Error == EtcdError.NoSpace)
        {
            Volatile.Write(ref _refusedBytes, Math.Min(bytes, settings.RequestBytesMax));
            throw;
        }
    }

    /// <inheritdoc cref="SpaceGuard.AdmitDeletionAsync"/>
    public Task<IDisposable> AdmitDeletionAsync(IEnumerable<Bytes> keys, CancellationToken cancellationToken)
        => RetryAsync(limit => _space.AdmitDeletionAsync(keys, limit), settings.Timeout, cancellationToken);

    public static TimeoutException TimedOut(Exception? outage)
        => new($"the store did not respond in time ({outage?.Message ?? "no response"}); check that its cluster is reachable and has a quorum", outage);

    public Task<EtcdTransactionResult> GetAsync(EtcdRange range, CancellationToken cancellationToken)
        => CommitAsync(Transaction().ThenGet(range), cancellationToken);

    /// <summary>Reads a range in pages of <paramref name="limit"/> keys.</summary>
    public async IAsyncEnumerable<EtcdEntry> ListAsync(EtcdRange range, int limit, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        for (var start = range.Start; ;)
        {
            var page = await PageAsync(start, range.End, limit, keysOnly: false, cancellationToken).ConfigureAwait(false);
            foreach (var entry in page)
            {
                yield return entry;
            }

            if (page.Length < limit)
            {
                yield break;
            }

            start = $"{page[^1].Key}\0";
        }
    }

    /// <summary>
    /// Reads the keys <c>prefix + number + "/..."</c> for an inclusive interval of numbers. etcd visits every key of a range whatever the
    /// limit, so each request covers only a window that adapts to the density of the keys.
    /// </summary>
    public async IAsyncEnumerable<EtcdEntry> ScanAsync(
        string prefix, long from, long to, bool keysOnly, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        var start = prefix + KeyLayout.Number(from);
        for (long width = PageKeys / 2; from <= to;)
        {
            var last = from + Math.Min(width - 1, to - from);

            // The digit zero follows the slash.
            var page = await PageAsync(start, $"{prefix}{KeyLayout.Number(last)}0", PageKeys, keysOnly, cancellationToken).ConfigureAwait(false);
            foreach (var entry in page)
            {
                yield return entry;
            }

            if (page.Length == PageKeys)
            {
                start = $"{page[^1].Key}\0";
                (from, width) = (KeyLayout.NumberAt(start, prefix.Length), Math.Max(1, width / 4));
            }
            else if (last < to)
            {
                (from, width) = (last + 1, page.Length < PageKeys / 2 ? 4 * Math.Min(width, 1L << 60) : width);
                start = prefix + KeyLayout.Number(from);
            }
            else
            {
                yield break;
            }
        }
    }

    /// <summary>
    /// The puts below a prefix after a revision, in batches of whole revisions. It ends at a compaction or an outage, and the caller must
    /// read the keys again.
    /// </summary>
    public async IAsyncEnumerable<IEnumerable<EtcdEntry>> PutsAsync(string prefix, long after, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        var changes = WatchAsync(EtcdRange.Prefix(prefix), after + 1, cancellationToken).GetAsyncEnumerator(cancellationToken);
        await using (changes.ConfigureAwait(false))
        {
            while (await NextAsync(changes, cancellationToken).ConfigureAwait(false))
            {
                yield return changes.Current.Where(static change => !change.IsDelete).Select(static change => change.Entry);
            }
        }
    }

    /// <summary>One attempt. Specs override it to lose and delay requests.</summary>
    protected virtual Task<EtcdTransactionResult> SendAsync(EtcdTransaction transaction, CancellationToken cancellationToken)
        => transaction.CommitAsync(cancellationToken);

    protected virtual IAsyncEnumerable<IEnumerable<EtcdEvent>> WatchAsync(EtcdRange range, long fromRevision, CancellationToken cancellationToken)
        => _etcd.WatchRevisionsAsync(range, fromRevision, cancellationToken);

    private async Task<T> RetryAsync<T>(Func<CancellationToken, Task<T>> attempt, TimeSpan timeout, CancellationToken cancellationToken)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        limit.CancelAfter(timeout);
        Exception? outage = null;
        try
        {
            for (var retries = 0; ; retries++)
            {
                try
                {
                    return await attempt(limit.Token).ConfigureAwait(false);
                }
                catch (Exception failure) when (IsOutage(failure))
                {
                    outage = failure;
                    await Retry.WaitAsync(_etcd.SessionTime, limit.Token, retries).ConfigureAwait(false);
                }
            }
        }
        catch (OperationCanceledException) when (limit.IsCancellationRequested && !cancellationToken.IsCancellationRequested)
        {
            throw TimedOut(outage);
        }
        catch (EtcdException refusal) when (refusal.Error is EtcdError.TooManyOps or EtcdError.RequestTooLarge)
        {
            throw new InvalidOperationException(
                $"{refusal.Message}; lower txn-ops-max and request-bytes-max of the persistence plug-in to fit the cluster's limits", refusal);
        }
    }

    private async ValueTask<bool> NextAsync(IAsyncEnumerator<IEnumerable<EtcdEvent>> changes, CancellationToken cancellationToken)
    {
        try
        {
            return await changes.MoveNextAsync().ConfigureAwait(false);
        }
        catch (EtcdException ended) when (ended.Error == EtcdError.Compacted)
        {
            return false;
        }
        catch (Exception failure) when (IsOutage(failure)
            || failure is EtcdException { Error: EtcdError.WatchCanceled })
        {
            await Task.Delay(Retry.Max, _etcd.SessionTime, cancellationToken).ConfigureAwait(false);
            return false;
        }
    }

    private async Task<EtcdEntry[]> PageAsync(Bytes start, Bytes end, int limit, bool keysOnly, CancellationToken cancellationToken)
    {
        var read = new RangeRequest { Key = start, RangeEnd = end, Limit = limit, KeysOnly = keysOnly };
        return [.. (await CommitAsync(Transaction().Then(read), cancellationToken).ConfigureAwait(false)).Entries];
    }

    private EtcdTransactionResult Observe(EtcdTransactionResult result)
    {
        lock (_gate)
        {
            if (result.Revision > _revision)
            {
                Volatile.Write(ref _revision, result.Revision);
                Plugin?.Tell(new RevisionSeen(result.Revision), ActorRefs.NoSender);
            }
        }

        return result;
    }

    private bool IsOutage(Exception failure)
        => !system.WhenTerminated.IsCompleted && BackendStore.IsTransient(failure);
}
