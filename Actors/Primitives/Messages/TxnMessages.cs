using System.Collections.Immutable;
using System.Text.Json.Serialization;

namespace ActorEtcd.Messages;

/// <summary>If all compares hold, the success operations, otherwise the failure operations (etcd: <c>TxnRequest</c>).</summary>
public sealed record TxnRequest(
    ImmutableArray<Compare> Compares,
    ImmutableArray<RequestOp> Success,
    ImmutableArray<RequestOp> Failure) : RequestOp
{
    public override string ToString()
        => $"TxnRequest {{ Compares = {Compares.Listed()}, Success = {Success.Listed()}, "
            + $"Failure = {Failure.Listed()} }}";
}

/// <summary>etcd: <c>TxnResponse</c>.</summary>
public sealed record TxnResult(long Revision, bool Succeeded, ImmutableArray<OpResult> Responses) : OpResult(Revision);

/// <summary>An operation on the key space: what a transaction is made of (etcd: <c>RequestOp</c>).</summary>
[JsonDerivedType(typeof(RangeRequest), "range")]
[JsonDerivedType(typeof(PutRequest), "put")]
[JsonDerivedType(typeof(DeleteRangeRequest), "delete")]
[JsonDerivedType(typeof(TxnRequest), "txn")]
[JsonDerivedType(typeof(EmptyOp), "empty")]
public abstract record RequestOp : RaftCommand;

/// <summary>
/// An operation of unknown kind from a client. It is kept so that validation finds it
/// in its place and refuses the transaction as etcd does; it never reaches the log.
/// </summary>
internal sealed record EmptyOp : RequestOp
{
    public static readonly EmptyOp Instance = new();
}

/// <summary>
/// One condition of a transaction (etcd: <c>Compare</c>). <paramref name="Number"/> is the version, revision or lease
/// to compare with, <paramref name="Value"/> the value when the target is <see cref="CompareTarget.Value"/>.
/// With a range end the condition must hold for every key of the range.
/// </summary>
public sealed record Compare(
    CompareResult Result,
    CompareTarget Target,
    Bytes Key,
    long Number = 0,
    Bytes Value = default,
    Bytes RangeEnd = default);

/// <summary>etcd: <c>Compare.CompareTarget</c>, same numbers.</summary>
public enum CompareTarget
{
    Version = 0,
    Create = 1,
    Mod = 2,
    Value = 3,
    Lease = 4,
}

/// <summary>etcd: <c>Compare.CompareResult</c>, same numbers.</summary>
public enum CompareResult
{
    Equal = 0,
    Greater = 1,
    Less = 2,
    NotEqual = 3,
}
