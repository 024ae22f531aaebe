// Without this symbol the compiler omits the attribute Pure, by which the rule CA1806 finds a discarded transaction.
#define CONTRACTS_FULL

using System.Collections.Immutable;
using System.Diagnostics.Contracts;
using System.Runtime.Serialization;
using System.Text.Json;
using System.Text.Json.Serialization;
using ActorEtcd.Host.Api;
using ActorEtcd.Host.Api.Json;
using ActorEtcd.Messages;

#pragma warning disable IDE0130 // The namespace is part of a released name.
namespace ActorEtcd.Client;

/// <summary>
/// Builds a transaction: if all conditions hold, the <c>Then</c> operations run, otherwise the <c>Else</c> operations. Immutable: each
/// method returns a new instance, and an instance can be committed more than once.
/// </summary>
public sealed class EtcdTransaction : ILiveHandle
{
    private readonly IEtcd _etcd;
    private readonly ImmutableArray<Compare> _conditions;
    private readonly ImmutableArray<RequestOp> _then;
    private readonly ImmutableArray<RequestOp> _else;

    internal EtcdTransaction(
        IEtcd etcd, ImmutableArray<Compare> conditions, ImmutableArray<RequestOp> then, ImmutableArray<RequestOp> otherwise)
    {
        _etcd = etcd;
        _conditions = conditions;
        _then = then;
        _else = otherwise;
    }

    /// <summary>Requires that the key exists.</summary>
    [Pure]
    public EtcdTransaction IfExists(Bytes key) => If(new Compare(CompareResult.Greater, CompareTarget.Create, key));

    /// <summary>Requires that the key does not exist.</summary>
    [Pure]
    public EtcdTransaction IfMissing(Bytes key) => If(new Compare(CompareResult.Equal, CompareTarget.Create, key));

    /// <summary>Requires that the key exists with this value. A null string or array requires that it does not exist.</summary>
    [Pure]
    public EtcdTransaction IfValue(Bytes key, Bytes value)
        => value.IsNull ? IfMissing(key) : If(new Compare(CompareResult.Equal, CompareTarget.Value, key, Value: value));

    /// <summary>Requires that the key still has this <see cref="EtcdEntry.ModRevision"/>; 0 stands for a missing key.</summary>
    [Pure]
    public EtcdTransaction IfUnchanged(Bytes key, long modRevision) => If(new Compare(CompareResult.Equal, CompareTarget.Mod, key, modRevision));

    /// <summary>Requires that the key has been neither written nor deleted since the entry was read.</summary>
    [Pure]
    public EtcdTransaction IfUnchanged(EtcdEntry entry) => IfUnchanged(entry.Key, entry.ModRevision);

    /// <inheritdoc cref="IfUnchanged(EtcdEntry)"/>
    [Pure]
    public EtcdTransaction IfUnchanged<T>(EtcdEntry<T> entry) => IfUnchanged(entry.Key, entry.ModRevision);

    /// <summary>Adds any of etcd's comparisons as a condition.</summary>
    [Pure]
    public EtcdTransaction If(Compare condition) => new(_etcd, _conditions.Add(condition), _then, _else);

    /// <summary>Writes a key if all conditions hold.</summary>
    [Pure]
    public EtcdTransaction ThenPut(Bytes key, Bytes value, LeaseId lease = default) => Then(new PutRequest(key, value, lease));

    /// <summary>Replaces a key's whole value with JSON if all conditions hold.</summary>
    [Pure]
    public EtcdTransaction ThenPutJson<T>(
        Bytes key, T value, LeaseId lease = default, JsonSerializerOptions? options = null)
        => ThenPut(key, JsonDefaults.Write(value, options), lease);

    /// <summary>Deletes keys if all conditions hold.</summary>
    [Pure]
    public EtcdTransaction ThenDelete(EtcdRange range) => Then(new DeleteRangeRequest(range.Start, range.End));

    /// <summary>Reads keys if all conditions hold.</summary>
    [Pure]
    public EtcdTransaction ThenGet(EtcdRange range) => Then(Read(range));

    /// <summary>Runs an operation, which may be a nested transaction, if all conditions hold.</summary>
    [Pure]
    public EtcdTransaction Then(RequestOp operation) => new(_etcd, _conditions, _then.Add(operation), _else);

    /// <summary>Writes a key if a condition fails.</summary>
    [Pure]
    public EtcdTransaction ElsePut(Bytes key, Bytes value, LeaseId lease = default) => Else(new PutRequest(key, value, lease));

    /// <summary>Replaces a key's whole value with JSON if a condition fails.</summary>
    [Pure]
    public EtcdTransaction ElsePutJson<T>(
        Bytes key, T value, LeaseId lease = default, JsonSerializerOptions? options = null)
        => ElsePut(key, JsonDefaults.Write(value, options), lease);

    /// <summary>Deletes keys if a condition fails.</summary>
    [Pure]
    public EtcdTransaction ElseDelete(EtcdRange range) => Else(new DeleteRangeRequest(range.Start, range.End));

    /// <summary>Reads keys if a condition fails.</summary>
    [Pure]
    public EtcdTransaction ElseGet(EtcdRange range) => Else(Read(range));

    /// <summary>Runs an operation, which may be a nested transaction, if a condition fails.</summary>
    [Pure]
    public EtcdTransaction Else(RequestOp operation) => new(_etcd, _conditions, _then, _else.Add(operation));

    /// <summary>Evaluates the conditions and runs one branch as a single linearizable operation. Its writes share one revision.</summary>
    /// <param name="cancellationToken">Cancels the wait. The transaction may still be applied.</param>
    /// <returns>Which branch ran, and its results. A failed condition is not an error.</returns>
    /// <exception cref="EtcdException">
    /// <see cref="EtcdError.DuplicateKey"/>: a branch writes a key twice. <see cref="EtcdError.TooManyOps"/>: there are too many conditions
    /// or operations. Otherwise as for <see cref="Etcd.PutAsync"/>: after a timeout the outcome is unknown.
    /// </exception>
    /// <exception cref="NodeFailedException">The local node has failed.</exception>
    /// <exception cref="InvalidOperationException">The transaction has no condition and no operation.</exception>
    public Task<EtcdTransactionResult> CommitAsync(CancellationToken cancellationToken = default)
        => _conditions.IsEmpty && _then.IsEmpty && _else.IsEmpty
            ? throw new InvalidOperationException(
                "the transaction is empty; each of its methods returns a new one, so keep the result, as in "
                + "\"transaction = transaction.ThenPut(key, value)\", and skip the commit if there is nothing to do")
            : _etcd.CommitAsync(new TxnRequest(_conditions, _then, _else), cancellationToken);

    private static RangeRequest Read(EtcdRange range) => new() { Key = range.Start, RangeEnd = range.End };
}

/// <summary>The result of a transaction.</summary>
/// <param name="Succeeded">Whether the conditions held.</param>
/// <param name="Revision">The revision of the store after it.</param>
/// <param name="Responses">The result of each operation of the branch that ran, in order.</param>
public sealed record EtcdTransactionResult(bool Succeeded, long Revision, ImmutableArray<OpResult> Responses)
{
    /// <summary>The entries returned by the branch's reads, in order.</summary>
    [IgnoreDataMember]
    [JsonIgnore]
    public IEnumerable<EtcdEntry> Entries => Responses.OfType<RangeResult>().SelectMany(static read => Etcd.EntriesOf(read));
}
