using System.Collections.Immutable;

namespace ActorEtcd.Auth;

/// <summary>
/// A user's readable or writable keys as sorted, merged intervals (etcd: <c>range_perm_cache.go</c>). Adjacent permissions cover a
/// range together.
/// </summary>
internal sealed class RangePermissions
{
    private readonly ImmutableArray<Interval> _readable;
    private readonly ImmutableArray<Interval> _writable;

    private RangePermissions(ImmutableArray<Interval> readable, ImmutableArray<Interval> writable)
    {
        _readable = readable;
        _writable = writable;
    }

    public static RangePermissions Of(IEnumerable<Permission> permissions)
    {
        var all = permissions.ToArray();
        return new RangePermissions(
            Merge(all.Where(static p => p.Type is PermissionType.Read or PermissionType.ReadWrite)),
            Merge(all.Where(static p => p.Type is PermissionType.Write or PermissionType.ReadWrite)));
    }

    public bool CanRead(Bytes key, Bytes rangeEnd) => Covers(_readable, key, rangeEnd);

    public bool CanWrite(Bytes key, Bytes rangeEnd) => Covers(_writable, key, rangeEnd);

    /// <param name="keys">Not empty.</param>
    public bool CoversAll(SortedSet<Bytes> keys, bool isWrite)
    {
        var (intervals, key, last) = (isWrite ? _writable : _readable, keys.Min, keys.Max);
        while (CandidateFor(intervals, key) is { } interval && interval.EndsAfter(key))
        {
            if (interval.EndsAfter(last))
            {
                return true;
            }

            key = keys.GetViewBetween(interval.End, last).Min;
        }

        return false;
    }

    // The last interval that begins at or before the key is the only one that can hold it.
    private static Interval? CandidateFor(ImmutableArray<Interval> intervals, Bytes key)
    {
        int low = 0, high = intervals.Length;
        while (low < high)
        {
            var middle = (low + high) / 2;
            if (intervals[middle].Begin <= key)
            {
                low = middle + 1;
            }
            else
            {
                high = middle;
            }
        }

        return low == 0 ? null : intervals[low - 1];
    }

    private static bool Covers(ImmutableArray<Interval> intervals, Bytes key, Bytes rangeEnd)
    {
        if (CandidateFor(intervals, key) is not { } interval)
        {
            return false;
        }

        if (rangeEnd.IsEmpty)
        {
            return interval.EndsAfter(key);
        }

        if (Permission.IsOpenEnded(rangeEnd))
        {
            return interval.IsOpen;
        }

        // Unlike etcd, this allows some inverted ranges. They hold no key, and all releases must apply entries alike.
        return interval.Begin < rangeEnd && (interval.IsOpen || rangeEnd <= interval.End);
    }

    private static ImmutableArray<Interval> Merge(IEnumerable<Permission> permissions)
    {
        var merged = ImmutableArray.CreateBuilder<Interval>();
        foreach (var next in permissions.Select(Interval.Of).OrderBy(static interval => interval.Begin))
        {
            if (merged.Count == 0 || !(merged[^1].IsOpen || next.Begin <= merged[^1].End))
            {
                merged.Add(next);
            }
            else if (!merged[^1].IsOpen && (next.IsOpen || next.End > merged[^1].End))
            {
                merged[^1] = merged[^1] with { End = next.End, IsOpen = next.IsOpen };
            }
        }

        return merged.DrainToImmutable();
    }

    /// <summary>The keys in [Begin, End), or from Begin without an upper bound.</summary>
    private readonly record struct Interval(Bytes Begin, Bytes End, bool IsOpen)
    {
        public bool EndsAfter(Bytes key) => IsOpen || key < End;

        public static Interval Of(Permission permission) => permission.RangeEnd.IsEmpty
            ? new Interval(permission.Key, (byte[])[.. permission.Key.Span, 0], IsOpen: false)
            : new Interval(permission.Key, permission.RangeEnd, Permission.IsOpenEnded(permission.RangeEnd));
    }
}
