using System.Text;
using ActorEtcd.Messages;

namespace ActorEtcd.V2;

/// <summary>The size and digest of a v2 tree, maintained incrementally and independent of insertion order.</summary>
/// <param name="Bytes">The size of client-created nodes, which counts toward the quota. The few internal nodes are excluded.</param>
/// <param name="Digest">
/// A hash of paths and values for consistency checks between members. It excludes internal nodes, which may differ between versions;
/// indexes, which those nodes affect; and expiry times, since a mismatch shows up later as a missing node.
/// </param>
internal readonly record struct V2Sum(long Bytes, ulong Digest)
{
    /// <summary>The approximate per-node overhead in memory and in a checkpoint, excluding path and value.</summary>
    public const int NodeBytes = 128;

    private const ulong OfNode = 4;

    /// <summary>Computes the totals of a subtree.</summary>
    public static V2Sum Of(V2Node root) => root.ChildrenFirst().Aggregate(default(V2Sum), static (sum, node) => sum.With(node));

    /// <summary>Adds one node, excluding its descendants.</summary>
    public V2Sum With(V2Node node) => new(Bytes + SizeOf(node), Digest + HashOf(node));

    public V2Sum Without(V2Node node) => new(Bytes - SizeOf(node), Digest - HashOf(node));

    private static long SizeOf(V2Node node) => V2Path.IsOfClients(node.Path)
        ? NodeBytes + Encoding.UTF8.GetByteCount(node.Path) + Encoding.UTF8.GetByteCount(node.Value)
        : 0;

    private static ulong HashOf(V2Node node) => V2Path.IsOfServer(node.Path)
        ? 0
        : StateHash.Mix(StateHash.Mix(StateHash.Mix(OfNode, node.Path), node.Value), node.IsDirectory ? 1UL : 0UL);
}
