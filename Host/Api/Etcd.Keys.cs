using System.Collections.Immutable;
using ActorEtcd.Messages;

#pragma warning disable IDE0130 // The namespace is part of a released name.
namespace ActorEtcd.Client;

// Keys and values.
public abstract partial class Etcd
{
    /// <summary>Writes a key. The write is linearizable, and durable on a quorum when the task completes.</summary>
    /// <param name="key">The key; not empty.</param>
    /// <param name="value">The value. A request is limited to 1.5 MiB by default.</param>
    /// <param name="lease">The lease whose end deletes the key; none by default.</param>
    /// <param name="cancellationToken">Cancels the wait. The write may still be applied.</param>
    /// <returns>The revision of the write.</returns>
    /// <exception cref="EtcdException">
    /// <see cref="EtcdException.MayHaveBeenApplied"/> says whether the outcome is unknown, as after a timeout.
    /// Refusals are, for example, <see cref="EtcdError.EmptyKey"/>, <see cref="EtcdError.RequestTooLarge"/>,
    /// <see cref="EtcdError.LeaseNotFound"/>, <see cref="EtcdError.NoSpace"/>, <see cref="EtcdError.PrefixQuotaExceeded"/>,
    /// <see cref="EtcdError.TooManyRequests"/>, or <see cref="EtcdError.NoLeader"/> if no leader could be reached for some seconds.
    /// </exception>
    /// <exception cref="NodeFailedException">The local node has failed.</exception>
    public async Task<long> PutAsync(Bytes key, Bytes value, LeaseId lease = default, CancellationToken cancellationToken = default)
        => (await DirectStore.ExecuteAsync(new PutRequest(key, value, lease), cancellationToken).ConfigureAwait(false)).Revision;

    /// <summary>Reads a key. The read is linearizable: it sees every write that any member acknowledged before the call.</summary>
    /// <returns>The entry, or null if the key does not exist.</returns>
    /// <exception cref="EtcdException">The key is empty, no quorum responded in time, or the node stopped. Reads are safe to retry.</exception>
    /// <exception cref="NodeFailedException">The local node has failed.</exception>
    public async Task<EtcdEntry?> GetAsync(Bytes key, CancellationToken cancellationToken = default)
    {
        var range = EtcdRange.Key(key);
        var request = new RangeRequest { Key = range.Start, RangeEnd = range.End };
        var found = await DirectStore.RangeAsync(request, cancellationToken).ConfigureAwait(false);
        return found.Kvs.IsEmpty ? null : EtcdEntry.Of(found.Kvs[0]);
    }

    /// <summary>Reads all keys that start with a prefix, at one revision. The read is linearizable.</summary>
    /// <returns>The entries in key order.</returns>
    /// <exception cref="ArgumentNullException">The prefix is a null string or array.</exception>
    /// <inheritdoc cref="GetAsync" path="/exception"/>
    public Task<ImmutableArray<EtcdEntry>> GetPrefixAsync(Bytes prefix, CancellationToken cancellationToken = default)
        => RangeAsync(EtcdRange.Prefix(prefix), cancellationToken: cancellationToken);

    /// <summary>Reads a range of keys, at one revision. The read is linearizable.</summary>
    /// <param name="range">The keys to read.</param>
    /// <param name="limit">The maximum number of entries; 0 for no limit.</param>
    /// <param name="revision">The revision to read at; 0 for the latest.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <returns>The entries in key order.</returns>
    /// <exception cref="EtcdException">
    /// <see cref="EtcdError.Compacted"/> or <see cref="EtcdError.FutureRev"/>: the revision is not available. Otherwise as for
    /// <see cref="GetAsync"/>.
    /// </exception>
    /// <exception cref="NodeFailedException">The local node has failed.</exception>
    public async Task<ImmutableArray<EtcdEntry>> RangeAsync(
        EtcdRange range, long limit = 0, long revision = 0, CancellationToken cancellationToken = default)
    {
        var request = new RangeRequest { Key = range.Start, RangeEnd = range.End, Limit = limit, Revision = revision };
        return EntriesOf(await DirectStore.RangeAsync(request, cancellationToken).ConfigureAwait(false));
    }

    /// <summary>Counts the keys in a range. The read is linearizable.</summary>
    /// <returns>The number of keys.</returns>
    /// <inheritdoc cref="GetAsync" path="/exception"/>
    public async Task<long> CountAsync(EtcdRange range, CancellationToken cancellationToken = default)
    {
        var request = new RangeRequest { Key = range.Start, RangeEnd = range.End, CountOnly = true };
        return (await DirectStore.RangeAsync(request, cancellationToken).ConfigureAwait(false)).Count;
    }

    /// <summary>Deletes a key. The write is linearizable.</summary>
    /// <returns>True if the key existed.</returns>
    /// <inheritdoc cref="PutAsync" path="/exception"/>
    public async Task<bool> DeleteAsync(Bytes key, CancellationToken cancellationToken = default)
        => await DeleteRangeAsync(EtcdRange.Key(key), cancellationToken).ConfigureAwait(false) > 0;

    /// <summary>Deletes a range of keys atomically. The write is linearizable.</summary>
    /// <returns>The number of deleted keys.</returns>
    /// <inheritdoc cref="PutAsync" path="/exception"/>
    public async Task<long> DeleteRangeAsync(EtcdRange range, CancellationToken cancellationToken = default)
        => ((DeleteRangeResult)await DirectStore.ExecuteAsync(new DeleteRangeRequest(range.Start, range.End), cancellationToken).ConfigureAwait(false)).Deleted;

    /// <summary>Writes a key if it has the expected value. The comparison and the write are one linearizable operation.</summary>
    /// <param name="key">The key. The write detaches it from its lease.</param>
    /// <param name="expected">The expected value. Null, including a null string or array, expects a missing key; an empty value does not.</param>
    /// <param name="value">The new value.</param>
    /// <param name="cancellationToken">Cancels the wait. The write may still be applied.</param>
    /// <returns>True if the key was written; false if the comparison failed.</returns>
    /// <inheritdoc cref="PutAsync" path="/exception"/>
    public async Task<bool> CompareAndSwapAsync(Bytes key, Bytes? expected, Bytes value, CancellationToken cancellationToken = default)
    {
        var transaction = expected is { } old ? Transaction().IfValue(key, old) : Transaction().IfMissing(key);
        return (await transaction.ThenPut(key, value).CommitAsync(cancellationToken).ConfigureAwait(false)).Succeeded;
    }

    /// <summary>Starts building a transaction. Nothing is sent before <see cref="EtcdTransaction.CommitAsync"/>.</summary>
    public EtcdTransaction Transaction() => new(this, [], [], []);

    internal async Task<EtcdTransactionResult> CommitAsync(TxnRequest request, CancellationToken cancellationToken)
    {
        var done = await DirectStore.TxnAsync(request, cancellationToken).ConfigureAwait(false);
        return new EtcdTransactionResult(done.Succeeded, done.Revision, Detach(done.Responses));
    }

    internal static ImmutableArray<EtcdEntry> EntriesOf(RangeResult result)
        => ImmutableArray.CreateRange(result.Kvs, EtcdEntry.Of);

    // A node's records are slices of its segments, which a result would keep mapped and Hyperion would write whole.
    private static ImmutableArray<OpResult> Detach(ImmutableArray<OpResult> results)
        => ImmutableArray.CreateRange(results, static result => result switch
        {
            RangeResult range => range with { Kvs = ImmutableArray.CreateRange(range.Kvs, Copy) },
            PutResult { PrevKv: { } previous } put => put with { PrevKv = Copy(previous) },
            DeleteRangeResult delete => delete with { PrevKvs = ImmutableArray.CreateRange(delete.PrevKvs, Copy) },
            TxnResult nested => nested with { Responses = Detach(nested.Responses) },
            _ => result,
        });

    private static ReadOnlyMemory<byte> Copy(ReadOnlyMemory<byte> record) => record.ToArray();
}
