namespace ActorEtcd.Specs.Simulation.Cluster;

/// <summary>
/// Containment: the fault of one member costs the others a bounded amount of disk, memory and traffic. No bound depends
/// on how long the fault lasts.
/// </summary>
internal sealed class SimContainment(SimWorld world, SimCatchUpPlan plan, SimMember sick)
{
    /// <summary>The buffers that every member has, whatever it does.</summary>
    private const long FixedBufferBytes = 16 << 10;

    /// <summary>The backup feed owns a buffer of its own.</summary>
    private const long FeedBufferBytes = 64 << 10;

    private static readonly TimeSpan LookEvery = TimeSpan.FromSeconds(4);

    private long _filesMax;
    private bool _isStopped;

    private IEnumerable<SimMember> Healthy => world.Members.Where(member => member != sick && member.Node is not null);

    /// <summary>
    /// Besides its log, a member keeps the state of a few checkpoints and the entries since the last.
    /// </summary>
    public static long BufferBytesMax(SimMember member, long logBytes) =>
        FixedBufferBytes + (member.World.Settings.Has(SimFeatures.Backup) ? FeedBufferBytes : 0)
        + (2 * logBytes) + (4 * (member.Disk.Durable.Manifest?.State.Length ?? 0));

    public void Start() => world.After(LookEvery, Look);

    public void Stop() => _isStopped = true;

    /// <summary>
    /// Runs the world while the member cannot store a checkpoint. It may be sent one or two, but not ever more.
    /// </summary>
    public void CheckTrafficFor(TimeSpan duration)
    {
        long[] before = [.. world.Members.Select(world.Network.BytesSentTo)];
        world.RunUntil(world.Now + duration);
        long sent = SentTo(sick);
        long allowed = Healthy.Max(SentTo) + (2 * _filesMax);
        world.Check(
            sent <= allowed,
            $"containment: member {sick.Number + 1} was sent {sent} bytes in {duration}, more than {allowed}");

        long SentTo(SimMember member) => world.Network.BytesSentTo(member) - before[member.Number];
    }

    private void Look()
    {
        if (_isStopped)
        {
            return;
        }

        Start();
        foreach (SimMember member in Healthy)
        {
            var heap = new SimHeap(member);
            long files = member.Disk.Files.BytesIn(SimDisk.SegmentsPath);
            long log = member.Raft!.Log.SizeBytes;
            _filesMax = Math.Max(_filesMax, files);
            world.Trace($"{member.Number + 1} holds files {files}, pins {heap.PinnedBytes}, log {log}");

            // One peer may pin one checkpoint, which is at most as large as the store ever was.
            long pinsMax = _filesMax + plan.SegmentBytes;
            long logMax = 2 * (plan.LogBytesMax + plan.BytesPerCheckpoint);
            Check(member, files, plan.StoreBytesMax, "segment files");
            Check(member, heap.PinnedBytes, pinsMax, $"deleted segments in {heap.PinHolders}");
            Check(member, log, logMax, "log in memory");
            Check(member, heap.BufferBytes, BufferBytesMax(member, logMax), $"buffers ({heap.LargestBuffers})");
        }
    }

    private void Check(SimMember member, long bytes, long bytesMax, string what) =>
        world.Check(
            bytes <= bytesMax,
            $"containment: member {member.Number + 1} holds {bytes} bytes of {what}, more than {bytesMax}");
}
