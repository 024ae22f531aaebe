namespace ActorEtcd.Host.Tools.Recovery.Planning;

/// <summary>Whether one source has the writes of another. What cannot be shown counts as no.</summary>
internal static class Coverage
{
    public static bool Covers(this SourceFacts one, SourceFacts other)
    {
        // A copy of a machine's memory repeats the nonce, so its branch would pass for the original's continuation.
        var areBranches = one.ArchiveDirectory is not null && one.ArchiveDirectory == other.ArchiveDirectory;
        return one.Name == other.Name || (one, other) switch
        {
            (_, { Kind: SourceKind.Snapshot }) => HasPassed(one, other),
            ({ Kind: SourceKind.Snapshot }, _) => IsSnapshotAfter(one, other),
            ({ Log.Terms: null }, _) => one.Hash is not null && StateOf(one) == StateOf(other),
            _ => (!areBranches && one.Log.Covers(other.Log)) || IsAheadOfStandby(one, other),
        };

        static (ulong, long, ulong?) StateOf(SourceFacts of) => (of.Log.ClusterId, of.Revision, of.Hash);
    }

    public static bool HasReplacedTailOf(this SourceFacts one, SourceFacts other)
        => one.Name != other.Name && one.Log.SharedWith(other.Log) < other.Log.LastIndex;

    // A snapshot has no nonce, and a cluster that restarted empty repeats its position. Only their keys differ.
    private static bool HasPassed(SourceFacts one, SourceFacts snapshot) => one.IsReplayed && snapshot.IsReplayed
        && one.Log.HasPositionOf(snapshot.Log)
        && one.Revision >= snapshot.Revision
        && (HaveSameKeys(one, snapshot, snapshot.Revision) ?? snapshot.Unusable is not null);

    // A later term may be that of a disk image, and may lack acknowledged writes. A snapshot has no v2 keys.
    private static bool IsSnapshotAfter(SourceFacts snapshot, SourceFacts other)
        => snapshot.Log.LastTerm == other.Log.LastTerm && snapshot.Log.LastIndex > other.Log.LastIndex
            && !other.HasV2Data && snapshot.Voters.SequenceEqual(other.Voters)
            && HaveSameKeys(snapshot, other, other.Revision) == true;

    // A standby has the revisions of its source. At an equal one, it may have a later revocation of access.
    private static bool IsAheadOfStandby(SourceFacts one, SourceFacts other)
        => one is { IsReplayed: true, IsStandby: false } && other.Follows(one)
            && one.Log.ClusterId != other.Log.ClusterId && one.CommittedRevision > other.Revision
            && HaveSameKeys(one, other, other.Revision) != false;

    /// <summary>Null if either has no hash of that revision, as after a compaction.</summary>
    private static bool? HaveSameKeys(SourceFacts one, SourceFacts other, long revision)
        => one.KeyHashes.TryGetValue(revision, out var own) && other.KeyHashes.TryGetValue(revision, out var others)
            ? own == others
            : null;
}
