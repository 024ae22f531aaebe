namespace ActorEtcd.V2;

/// <summary>A node's expiry time. Sorts by time, then by path.</summary>
/// <param name="At">Unix nanoseconds.</param>
/// <param name="Path">The node's path.</param>
internal readonly record struct V2Expiry(long At, string Path) : IComparable<V2Expiry>
{
    public int CompareTo(V2Expiry other)
        => At != other.At ? At.CompareTo(other.At) : string.CompareOrdinal(Path, other.Path);
}
