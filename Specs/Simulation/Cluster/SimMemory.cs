using ActorEtcd.Log;
using ActorEtcd.Nodes;

namespace ActorEtcd.Specs.Simulation.Cluster;

/// <summary>
/// A member holds no more than its plan allows, while it runs and while it starts. The limits come from its settings,
/// and what it holds from <see cref="SimHeap"/>, so none of the product's counters is trusted.
/// </summary>
internal sealed class SimMemory(SimWorld world, SimOverloadPlan plan)
{
    /// <summary>A walk of the heap costs as much as a few hundred turns.</summary>
    private const int TurnsBetweenLooks = 400;

    /// <summary>A start takes few turns, and what it has read may soon be released again.</summary>
    private const int TurnsBetweenLooksAtStart = 16;

    private readonly Dictionary<SimMember, int> _lookedAtRun = [];

    public void Stepped(SimMember member, long turns)
    {
        bool hasJustStarted = member.Node is not null && _lookedAtRun.GetValueOrDefault(member) != member.RunNumber;
        int between = member.IsServing ? TurnsBetweenLooks : TurnsBetweenLooksAtStart;
        if (member.IsUp && (hasJustStarted || turns % between == 0))
        {
            Look(member);
        }

        if (hasJustStarted)
        {
            _lookedAtRun[member] = member.RunNumber;
        }
    }

    private void Look(SimMember member)
    {
        EtcdSettings s = member.NodeSettings;

        // Each limit lets one entry pass that exceeds it.
        long window = s.Raft.WindowBytes + plan.EntryBytesMax;
        long uncommitted = s.Raft.UncommittedBytesMax + plan.EntryBytesMax;
        long old = Math.Max(s.Raft.CatchUpBytesMax, s.Raft.InstallCatchUpBytesMax);
        long buffersMax = window + uncommitted + old + s.Requests.PendingBytesMax;

        // A rewrite that has begun finishes its segment.
        long unflushedMax = window + s.Store.SegmentCapacity;

        var heap = new SimHeap(member);
        world.Trace(
            $"{member.Number + 1} holds {heap.BufferBytes} of {buffersMax}, {heap.UnflushedBytes} of {unflushedMax}");
        Check(member, heap.BufferBytes, buffersMax, $"buffers ({heap.LargestBuffers})");
        Check(member, heap.UnflushedBytes, unflushedMax, "unflushed segments");

        // That case writes its log with a larger heap.
        if (plan.Case != SimOverloadCase.LongWal)
        {
            long stored = member.Disk.Durable.ToRecovered().Entries.Sum(static entry => Window.CostOf(entry.Data));
            Check(member, stored, window + s.Raft.QueueBytes + uncommitted, "entries in its WAL");
        }
    }

    private void Check(SimMember member, long bytes, long bytesMax, string what) => world.Check(
        bytes <= bytesMax,
        $"memory: member {member.Number + 1} {(member.IsServing ? "holds" : "starts with")} {bytes} bytes of {what}, "
        + $"more than the {bytesMax} of its plan");
}
