using System.Collections.Immutable;
using ActorEtcd.Messages;

namespace ActorEtcd.V2;

/// <summary>A key or directory in the v2 store (etcd: <c>v2store/node.go</c>). Immutable: updates share unchanged subtrees.</summary>
/// <param name="Path">The absolute, normalized path.</param>
/// <param name="CreatedIndex">The store index at which the node was created.</param>
/// <param name="ModifiedIndex">The index of the last change. Changes to children do not update a directory's index.</param>
/// <param name="ExpiresAt">The expiry time in Unix nanoseconds; 0 for no expiry.</param>
/// <param name="Value">Empty for a directory.</param>
/// <param name="Children">The children by name, in byte order; null for a key.</param>
internal sealed record V2Node(
    string Path,
    ulong CreatedIndex,
    ulong ModifiedIndex,
    long ExpiresAt,
    string Value,
    ImmutableSortedDictionary<string, V2Node>? Children)
{
    public const long Never = 0;

    private const long NanosecondsPerSecond = 1_000_000_000;

    private static readonly ImmutableSortedDictionary<string, V2Node> NoChildren =
        ImmutableSortedDictionary.Create<string, V2Node>(Utf8Order.Instance);

    public bool IsDirectory => Children is not null;

    public bool IsHidden => V2Path.NameOf(Path).StartsWith('_');

    public static V2Node Key(string path, ulong index, long expiresAt, string value)
        => new(path, index, index, expiresAt, value, Children: null);

    public static V2Node Directory(string path, ulong index, long expiresAt)
        => new(path, index, index, expiresAt, string.Empty, NoChildren);

    /// <summary>Returns a tree with the node at the given path replaced, or removed if null. All parent directories must exist.</summary>
    public V2Node With(ReadOnlySpan<string> names, V2Node? node)
    {
        var children = Children ?? throw new InvalidOperationException($"{Path} is not a directory");
        if (names.Length == 1)
        {
            return this with { Children = node is null ? children.Remove(names[0]) : children.SetItem(names[0], node) };
        }

        return this with { Children = children.SetItem(names[0], children[names[0]].With(names[1..], node)) };
    }

    /// <summary>Enumerates this subtree in post-order.</summary>
    public IEnumerable<V2Node> ChildrenFirst()
    {
        var open = new Stack<(V2Node Node, bool IsSeen)>([(this, false)]);
        while (open.TryPop(out var next))
        {
            if (next.IsSeen || next.Node.Children is null)
            {
                yield return next.Node;
                continue;
            }

            open.Push((next.Node, true));
            foreach (var child in next.Node.Children.Values)
            {
                open.Push((child, false));
            }
        }
    }

    /// <summary>Enumerates this subtree in pre-order, with siblings sorted by name.</summary>
    public IEnumerable<V2Node> ParentsFirst()
    {
        var open = new Stack<V2Node>([this]);
        while (open.TryPop(out var next))
        {
            yield return next;
            if (next.Children is null)
            {
                continue;
            }

            foreach (var child in next.Children.Values.Reverse())
            {
                open.Push(child);
            }
        }
    }

    /// <summary>Returns the node's representation in responses.</summary>
    /// <param name="depth">How many levels of children to include. Hidden children are always omitted.</param>
    /// <param name="now">The current time in Unix nanoseconds, used to compute the remaining TTL.</param>
    public V2NodeView View(V2Depth depth, long now)
    {
        var children = Children is not null && depth != V2Depth.Node
            ? [.. Children.Values.Where(static child => !child.IsHidden).Select(child => child.View(depth == V2Depth.Children ? V2Depth.Node : depth, now))]
            : ImmutableArray<V2NodeView>.Empty;
        return new V2NodeView(Path, IsDirectory ? null : Value, ModifiedIndex, CreatedIndex)
        {
            IsDirectory = IsDirectory,
            ExpiresAt = ExpiresAt,
            TtlSeconds = TtlSeconds(ExpiresAt, now),
            Nodes = children,
        };
    }

    /// <summary>Returns the remaining TTL in seconds, rounded up; 0 for no expiry.</summary>
    public static long TtlSeconds(long expiresAt, long now)
    {
        if (expiresAt == Never)
        {
            return 0;
        }

        var nanoseconds = (long)Int128.Clamp((Int128)expiresAt - now, long.MinValue, long.MaxValue);
        return (nanoseconds / NanosecondsPerSecond) + (nanoseconds % NanosecondsPerSecond > 0 ? 1 : 0);
    }
}
