using System.Collections.Immutable;
using ActorEtcd.Messages;

namespace ActorEtcd.V2;

/// <summary>The v2 store at one index. Immutable, so any thread can read it and a checkpoint needs no copy.</summary>
/// <param name="Root">The directory "/".</param>
/// <param name="Index">The index of the last change.</param>
/// <param name="History">The newest events.</param>
/// <param name="Expiries">All nodes with a time to live.</param>
internal sealed record V2State(V2Node Root, ulong Index, V2History History, ImmutableSortedSet<V2Expiry> Expiries)
{
    /// <summary>The state of a new cluster.</summary>
    public static readonly V2State Initial = new(
        V2Node.Directory("/", 0, V2Node.Never)
            .With([V2Path.Cluster[1..]], V2Node.Directory(V2Path.Cluster, 0, V2Node.Never))
            .With([V2Path.Keys[1..]], V2Node.Directory(V2Path.Keys, 0, V2Node.Never)),
        0,
        V2History.Empty,
        []);

    /// <summary>The total size and digest of all nodes.</summary>
    public V2Sum Sum { get; init; } = V2Sum.Of(Root);

    /// <summary>Operation counts as stored in a checkpoint, in the layout of <see cref="V2Counters"/>.</summary>
    public ImmutableArray<long> Counts { get; init; } = [];

    /// <summary>Returns the node at the path, or a "key not found" or "not a directory" error.</summary>
    public (V2Node? Node, V2Error? Error) Find(string path)
    {
        var node = Root;
        foreach (var name in V2Path.NamesOf(path))
        {
            if (node.Children is null)
            {
                return (null, new V2Error(V2ErrorCode.NotDirectory, node.Path, Index));
            }

            if (!node.Children.TryGetValue(name, out var child))
            {
                return (null, new V2Error(V2ErrorCode.KeyNotFound, V2Path.Join(node.Path, name), Index));
            }

            node = child;
        }

        return (node, null);
    }

    /// <summary>Returns the result of a GET. Children are always sorted by name.</summary>
    public (V2Event? Event, V2Error? Error) Get(string path, bool isRecursive, long now)
    {
        var (node, error) = Find(path);
        return node is null
            ? (null, error)
            : (new V2Event(V2Action.Get, node.View(isRecursive ? V2Depth.All : V2Depth.Children, now), null, Index), null);
    }
}
