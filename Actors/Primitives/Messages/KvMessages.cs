using System.Collections.Immutable;
using Newtonsoft.Json;

namespace ActorEtcd.Messages;

/// <summary>Writes one key (etcd: <c>PutRequest</c>).</summary>
public sealed record PutRequest(
    Bytes Key,
    Bytes Value,
    LeaseId Lease = default,
    bool PrevKv = false,
    bool IgnoreValue = false,
    bool IgnoreLease = false) : RequestOp;

/// <summary>etcd: <c>PutResponse</c>. <paramref name="PrevKv"/> is an encoded <c>mvccpb.KeyValue</c>, or null for none.</summary>
public sealed record PutResult(
    long Revision,
    [property: JsonConverter(typeof(RecordsJsonConverter))] ReadOnlyMemory<byte>? PrevKv) : OpResult(Revision);

/// <summary>Deletes keys (etcd: <c>DeleteRangeRequest</c>).</summary>
public sealed record DeleteRangeRequest(Bytes Key, Bytes RangeEnd = default, bool PrevKv = false) : RequestOp;

/// <summary>etcd: <c>DeleteRangeResponse</c>. <paramref name="PrevKvs"/> are encoded <c>mvccpb.KeyValue</c>s.</summary>
public sealed record DeleteRangeResult(
    long Revision,
    long Deleted,
    [property: JsonConverter(typeof(RecordsJsonConverter))] ImmutableArray<ReadOnlyMemory<byte>> PrevKvs)
    : OpResult(Revision);

/// <summary>
/// Discards the history before a revision (etcd: <c>CompactionRequest</c>). With <paramref name="Physical"/>, the response waits until
/// the index has dropped it.
/// </summary>
public sealed record CompactionRequest(long Revision, bool Physical = false) : RaftCommand;

/// <summary>etcd: <c>CompactionResponse</c>.</summary>
public sealed record CompactionResult(long Revision) : OpResult(Revision);
