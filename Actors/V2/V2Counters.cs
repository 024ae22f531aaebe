using System.Collections.Immutable;

namespace ActorEtcd.V2;

/// <summary>
/// Success and failure counts of v2 operations (etcd: <c>v2store/stats.go</c>). Thread-safe: every member counts writes as it applies
/// them, and counts the reads that it serves.
/// </summary>
internal sealed class V2Counters
{
    private readonly long[] _counts;

    /// <param name="counts">Counts from <see cref="Capture"/>; empty for a new store.</param>
    public V2Counters(ImmutableArray<long> counts)
    {
        _counts = new long[Places];
        for (var i = 0; i < Math.Min(Places, counts.Length); i++)
        {
            _counts[i] = counts[i];
        }
    }

    private static int Places => 2 * (Enum.GetValues<V2Action>().Length + 1);

    // etcd counts recursive reads separately in its metrics, but not in /v2/stats.
    private static int RecursivePlace => Places - 2;

    public long this[V2Action action, bool isSuccess] => Volatile.Read(ref _counts[PlaceOf(action, isSuccess)]);

    /// <summary>Recursive reads; <see cref="V2Action.Get"/> counts them too.</summary>
    public long RecursiveGets(bool isSuccess) => Volatile.Read(ref _counts[RecursivePlace + (isSuccess ? 0 : 1)]);

    /// <summary>Returns the counts to store in a checkpoint. Reads are zeroed because they differ between members.</summary>
    public ImmutableArray<long> Capture()
    {
        var counts = ImmutableArray.CreateBuilder<long>(RecursivePlace);
        for (var i = 0; i < RecursivePlace; i++)
        {
            counts.Add(i < PlaceOf(V2Action.Create, isSuccess: true) ? 0 : Volatile.Read(ref _counts[i]));
        }

        return counts.MoveToImmutable();
    }

    public void Count(V2Action action, bool isSuccess) => Interlocked.Increment(ref _counts[PlaceOf(action, isSuccess)]);

    /// <summary>Adds existing totals for an action.</summary>
    public void Add(V2Action action, long successes, long failures)
    {
        Interlocked.Add(ref _counts[PlaceOf(action, isSuccess: true)], successes);
        Interlocked.Add(ref _counts[PlaceOf(action, isSuccess: false)], failures);
    }

    public void CountGet(bool isRecursive, bool isSuccess)
    {
        Count(V2Action.Get, isSuccess);
        if (isRecursive)
        {
            Interlocked.Increment(ref _counts[RecursivePlace + (isSuccess ? 0 : 1)]);
        }
    }

    private static int PlaceOf(V2Action action, bool isSuccess) => (2 * (int)action) + (isSuccess ? 0 : 1);
}
