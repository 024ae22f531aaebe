namespace ActorEtcd.Store;

/// <summary>
/// A key range with etcd's rules: an empty end means a single key, an end of one zero byte means no upper bound,
/// otherwise the end is excluded.
/// </summary>
internal readonly ref struct KeyBounds
{
    private readonly Bytes _start;

    public KeyBounds(Bytes start, Bytes end)
    {
        _start = start;
        Start = start.Span;
        End = end.Span;
        IsSingle = End.IsEmpty;
        IsUnbounded = End.Length == 1 && End[0] == 0;
    }

    /// <summary>Every key.</summary>
    public static KeyBounds All => new(new byte[1], new byte[1]);

    public ReadOnlySpan<byte> Start { get; }

    public ReadOnlySpan<byte> End { get; }

    public bool IsSingle { get; }

    public bool IsUnbounded { get; }

    /// <summary>Whether the range can contain no key.</summary>
    public bool IsEmpty => !IsSingle && !IsUnbounded && Start.SequenceCompareTo(End) >= 0;

    internal Bytes SingleKey => _start;

    public bool Contains(ReadOnlySpan<byte> key) => IsSingle
        ? key.SequenceEqual(Start)
        : key.SequenceCompareTo(Start) >= 0 && (IsUnbounded || key.SequenceCompareTo(End) < 0);
}
