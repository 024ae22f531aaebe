using System.Numerics;
using SharpFuzz.Common;

namespace ActorEtcd.Specs.Host.Fuzzing;

/// <summary>The edge counters that SharpFuzz's instrumentation increments. They are global, so only one run may use them at a time.</summary>
internal sealed unsafe class CoverageMap
{
    private const int Size = 1 << 16;

    // Static, because instrumented code may still run on other threads after a run.
    private static readonly byte[] Counters = GC.AllocateArray<byte>(Size, pinned: true);

    /// <summary>For each edge, one bit for each order of magnitude of its count that was seen.</summary>
    private readonly byte[] _seen = new byte[Size];

    public CoverageMap()
    {
        fixed (byte* counters = Counters)
        {
            Trace.SharedMem = counters;
        }
    }

    public int Edges { get; private set; }

    public void Clear()
    {
        Array.Clear(Counters);
        Trace.PrevLocation = 0;
    }

    /// <summary>Records the counters, and returns whether they show anything new.</summary>
    /// <param name="repeat">Runs the input again. Threads that interleave produce false edges, so a new edge must appear twice.</param>
    public bool Merge(Action repeat)
    {
        List<int> candidates = [];
        for (int edge = 0; Counters.AsSpan(edge).IndexOfAnyExcept((byte)0) is >= 0 and var skipped; edge++)
        {
            edge += skipped;
            if (IsNew(edge))
            {
                candidates.Add(edge);
            }
        }

        if (candidates.Count == 0)
        {
            return false;
        }

        repeat();
        candidates = candidates.FindAll(IsNew);
        foreach (int edge in candidates)
        {
            Edges += _seen[edge] == 0 ? 1 : 0;
            _seen[edge] |= Magnitude(edge);
        }

        return candidates.Count > 0;
    }

    private static byte Magnitude(int edge) => (byte)(1 << BitOperations.Log2(Counters[edge]));

    private bool IsNew(int edge) => Counters[edge] != 0 && (_seen[edge] & Magnitude(edge)) == 0;
}
