using ActorEtcd.Store;

namespace ActorEtcd.Watch;

/// <summary>A <see cref="KeyBounds"/> that can be stored on the heap.</summary>
internal readonly record struct WatchRange(Bytes Start, Bytes End)
{
    public bool IsSingleKey => Keys.IsSingle;

    public bool IsEmpty => Keys.IsEmpty;

    // Not public: a record's generated ToString prints every public property, and cannot print a ref struct.
    private KeyBounds Keys => new(Start, End);

    public bool Contains(ReadOnlySpan<byte> key) => Keys.Contains(key);
}
