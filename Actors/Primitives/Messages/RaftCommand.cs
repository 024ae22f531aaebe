using System.Text.Json.Serialization;

namespace ActorEtcd.Messages;

/// <summary>A request that goes through the log and changes the replicated state (etcd: <c>InternalRaftRequest</c>).</summary>
public abstract record RaftCommand;

/// <summary>The outcome of a <see cref="RequestOp"/>. <paramref name="Revision"/> is the header's revision.</summary>
[JsonDerivedType(typeof(RangeResult), "range")]
[JsonDerivedType(typeof(PutResult), "put")]
[JsonDerivedType(typeof(DeleteRangeResult), "delete")]
[JsonDerivedType(typeof(TxnResult), "txn")]
public abstract record OpResult(long Revision);

/// <summary>The result of a command that returns only the revision.</summary>
internal sealed record AppliedResult(long Revision) : OpResult(Revision);
