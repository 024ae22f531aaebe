namespace ActorEtcd.Apply;

/// <summary>
/// All members apply the same entries, so they would take each checkpoint at the same moment and slow down every quorum's disks. Each
/// therefore starts early by a different amount. It changes with every checkpoint, so members that coincide once do not stay in step.
/// </summary>
internal static class CheckpointJitter
{
    /// <summary>The part of the interval after which the checkpoint that follows the index is due: above 0.75, and at most 1.</summary>
    public static double ShareAfter(long checkpointIndex, MemberId member)
        => 1 - (Crc32C.Compute(BitConverter.GetBytes(member.Value * (((ulong)checkpointIndex * 2) + 1))) / (4.0 * (1L << 32)));
}
