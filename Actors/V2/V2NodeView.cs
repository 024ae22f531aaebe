using System.Collections.Immutable;

namespace ActorEtcd.V2;

/// <summary>A node's representation in responses and events (etcd: <c>v2store.NodeExtern</c>).</summary>
internal sealed record V2NodeView(string Key, string? Value, ulong ModifiedIndex, ulong CreatedIndex)
{
    public bool IsDirectory { get; init; }

    /// <summary>The expiry time in Unix nanoseconds; 0 for no expiry.</summary>
    public long ExpiresAt { get; init; }

    public long TtlSeconds { get; init; }

    public ImmutableArray<V2NodeView> Nodes { get; init; } = [];
}
