using ActorEtcd.Persistence.Segments;

namespace ActorEtcd.Specs.Simulation.Cluster;

/// <summary>Nothing left over: once the cluster is quiet, every file, pin and buffer has an owner.</summary>
internal static class SimLeftovers
{
    /// <summary>Longer than a member waits for a silent peer before it releases what it kept for it.</summary>
    private static readonly TimeSpan ReleasedWithin = TimeSpan.FromSeconds(40);

    private static readonly TimeSpan LookEvery = TimeSpan.FromSeconds(2);

    public static void Check(SimWorld world, IEnumerable<SimMember> members)
    {
        TimeSpan deadline = world.Now + ReleasedWithin;
        string? leftover = null;
        for (SimMember[] waiting = [.. members]; waiting.Length > 0 && !world.IsOver;)
        {
            world.Check(world.Now < deadline, $"left over: {leftover}");

            // The last checkpoint owns the segments that the store has dropped since.
            Array.ForEach(waiting, static member => member.Node?.CheckpointNow());
            world.RunUntil(world.Now + (leftover is null ? SimMember.Heartbeat * 3 : LookEvery));
            var found = waiting.Where(static member => member.Node is not null)
                .Select(static member => (Member: member, Leftover: Find(member)))
                .Where(static result => result.Leftover is not null)
                .ToArray();
            leftover = string.Join(
                "; ", found.Select(static result => $"member {result.Member.Number + 1} {result.Leftover}"));
            waiting = [.. found.Select(static result => result.Member)];
        }
    }

    private static string? Find(SimMember member)
    {
        var newest =
            SimSnapshotReader.Files(member.Disk.Files).Select(static file => SimSnapshotReader.Read(file.Value));
        var named = newest.FirstOrDefault()?.Manifest.Store.AllSegments.ToArray() ?? [];
        if (named.CountBy(static info => info.Id).FirstOrDefault(static id => id.Value > 1) is { Value: > 1 } shared)
        {
            return $"has {shared.Value} segments in the file {FileSegmentStorage.NameOf(shared.Key)}";
        }

        string[] strays =
        [
            .. member.Disk.Files.List(SimDisk.SegmentsPath)
                .Select(static path => Path.GetFileName(path))
                .Except(named.Select(static info => FileSegmentStorage.NameOf(info.Id))),
        ];
        if (strays.Length > 0)
        {
            return $"has the files {string.Join(", ", strays)}, which its checkpoint does not name";
        }

        // Only a segment that still grows keeps its file open.
        if (member.Segments.OpenHandles > named.Count(static info => !info.IsSealed))
        {
            return $"has {member.Segments.OpenHandles} segment files open";
        }

        var heap = new SimHeap(member);
        long buffersMax = SimContainment.BufferBytesMax(member, logBytes: member.Raft!.Settings.ReplicatedBytesMax);
        return heap.PinnedBytes > 0 ? $"pins {heap.PinnedBytes} bytes of deleted segments in {heap.PinHolders}"
            : heap.BufferBytes > buffersMax
                ? $"has {heap.BufferBytes} bytes of buffers, not {buffersMax}: {heap.LargestBuffers}"
            : null;
    }
}
