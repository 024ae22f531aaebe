using System.Runtime.InteropServices;
using System.Threading.Channels;
using ActorEtcd.Client;
using ActorEtcd.Messages;

namespace ActorEtcd.Host.Member.AkkaPersistence;

/// <summary>
/// Group commit: the appends that arrive while a transaction is in flight share the next one. Each is a nested transaction, so a
/// conflict affects only its own actor.
/// </summary>
internal sealed class EventWriter
{
    /// <summary>The width of an outer transaction with one append.</summary>
    public const int OwnOps = 2;

    private readonly Channel<Append> _arrived = Channel.CreateUnbounded<Append>(new UnboundedChannelOptions { SingleReader = true });
    private readonly PluginStore _store;
    private long _bucket;

    public EventWriter(PluginStore store)
    {
        _store = store;
        _ = RunAsync();
    }

    /// <summary>Writes the appends of one request in order. The caller must not have two requests of one persistence id in progress.</summary>
    /// <param name="appends">The appends.</param>
    /// <param name="revision">The store's <see cref="PluginStore.Revision"/> when the request was sent.</param>
    public async Task WriteAsync(IEnumerable<Append> appends, long revision)
    {
        foreach (var append in appends)
        {
            append.Revision = revision;
            append.Deadline = Environment.TickCount64 + (long)_store.Settings.Timeout.TotalMilliseconds;
            await _arrived.Writer.WriteAsync(append).ConfigureAwait(false);
            await append.Done.ConfigureAwait(false);
            revision = append.Revision;
        }
    }

    public void Stop() => _arrived.Writer.TryComplete();

    private async Task RunAsync()
    {
        var waiting = new List<Append>();
        while (waiting.Count > 0 || await _arrived.Reader.WaitToReadAsync().ConfigureAwait(false))
        {
            while (_arrived.Reader.TryRead(out var append))
            {
                waiting.Add(append);
            }

            var group = waiting[..GroupSize(CollectionsMarshal.AsSpan(waiting))];
            try
            {
                using var space = await AdmitAsync(group).ConfigureAwait(false);
                await CommitAsync(group).ConfigureAwait(false);
                Expire(waiting, cause: null);
            }
            catch (TimeoutException timeout)
            {
                Expire(waiting, timeout);
            }
            catch (Exception failure)
            {
                group.ForEach(append => append.Fail(failure));
            }

            waiting.RemoveAll(static append => append.Done.IsCompleted);
        }
    }

    // The oldest appends are first.
    private static void Expire(List<Append> waiting, TimeoutException? cause)
    {
        var now = Environment.TickCount64;
        foreach (var append in waiting.TakeWhile(append => append.Deadline <= now))
        {
            append.Fail(cause ?? PluginStore.TimedOut(outage: null));
        }
    }

    private static TimeSpan TimeLeft(List<Append> group) => TimeSpan.FromMilliseconds(Math.Max(1, group[0].Deadline - Environment.TickCount64));

    // In a nearly full store, only the appends of Cluster Sharding stay in the group.
    private async Task<IDisposable> AdmitAsync(List<Append> group)
    {
        try
        {
            return await AskAsync(helpsToFreeSpace: false).ConfigureAwait(false);
        }
        catch (EtcdException full) when (full.Error == EtcdError.NoSpace && group.Exists(static append => append.IsOfSharding))
        {
            group.FindAll(static append => !append.IsOfSharding).ForEach(append => append.Fail(full));
            group.RemoveAll(static append => !append.IsOfSharding);
            return await AskAsync(helpsToFreeSpace: true).ConfigureAwait(false);
        }

        Task<IDisposable> AskAsync(bool helpsToFreeSpace)
            => _store.AdmitAsync(group.Sum(static append => append.Size), helpsToFreeSpace, TimeLeft(group), CancellationToken.None);
    }

    private int GroupSize(ReadOnlySpan<Append> waiting)
    {
        var (count, widest, size) = (0, 0, 0L);
        foreach (var append in waiting)
        {
            (widest, size) = (Math.Max(widest, append.Ops), size + append.Size);
            if (count > 0 && (count + OwnOps + widest > _store.Settings.OpsMax || size > _store.Settings.RequestBytesMax))
            {
                break;
            }

            count++;
        }

        return count;
    }

    private async Task CommitAsync(List<Append> group)
    {
        var hasTags = group.Exists(static append => append.HasTags);
        if (hasTags && TagOffsets.BucketAfter(_store.Revision) > _bucket + 1)
        {
            // After a restore has bumped the revision, offsets in the old bucket would lie below those that readers have saved.
            _bucket = TagOffsets.BucketAfter((await SendAsync(_store.Transaction().ThenPut(_store.Keys.TagClock, Bytes.Empty)).ConfigureAwait(false)).Revision);
        }

        var position = 0L;
        var transaction = _store.Transaction();
        foreach (var append in group)
        {
            transaction = transaction.Then(append.ToRequest(_bucket, ref position));
        }

        // etcd's quota ignores nested transactions. It counts this put, which never runs.
        var result = await SendAsync(hasTags ? InBucket(transaction) : transaction.ElsePut(_store.Keys.TagClock, Bytes.Empty)).ConfigureAwait(false);
        if (hasTags)
        {
            _bucket = TagOffsets.BucketAfter(result.Succeeded ? result.Revision : result.Entries.FirstOrDefault()?.ModRevision ?? 0);
        }

        for (var index = 0; result.Succeeded && index < group.Count; index++)
        {
            try
            {
                group[index].Resolve((TxnResult)result.Responses[index], result.Revision);
            }
            catch (InvalidDataException corrupt)
            {
                group[index].Fail(corrupt);
            }
        }

        Task<EtcdTransactionResult> SendAsync(EtcdTransaction request) => _store.CommitAsync(request, TimeLeft(group), CancellationToken.None);
    }

    private EtcdTransaction InBucket(EtcdTransaction transaction)
    {
        Bytes clock = _store.Keys.TagClock;
        return transaction
            .If(new Compare(CompareResult.Greater, CompareTarget.Mod, clock, (_bucket * TagOffsets.BucketRevisions) - 1))
            .If(new Compare(CompareResult.Less, CompareTarget.Mod, clock, (_bucket + 1) * TagOffsets.BucketRevisions))
            .ThenPut(clock, Bytes.Empty)
            .ElseGet(clock);
    }
}
