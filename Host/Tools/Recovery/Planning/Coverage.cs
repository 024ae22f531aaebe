namespace ActorEtcd.Host.Tools.Recovery.Planning;

/// <summary>Whether one source has the writes of another: by their logs, or else by their states.</summary>
internal static class Coverage
{
    // A copy of a machine's memory repeats the nonce. By the logs alone, the longer side of that fork would seem to
    // have the other's writes, and a recovery would drop them. Only the archive's branches or the keys show the fork.
    public static bool Covers(this SourceFacts one, SourceFacts other)
    {
        var areBranches = one.ArchiveDirectory is not null && one.ArchiveDirectory == other.ArchiveDirectory;
        var isContradicted = (one.Kind == SourceKind.Snapshot || other.Kind == SourceKind.Snapshot)
            && one.Log.SharedWith(other.Log) == other.Log.LastIndex && one.HasKeysOf(other, other.Revision) == false;
        return one.Name == other.Name
            || (!areBranches && !isContradicted && (one.Log.Covers(other.Log) || HasPassedStateOf(one, other)));
    }

    public static bool HasReplacedTailOf(this SourceFacts one, SourceFacts other)
        => one.Covers(other) && one.Log.SharedWith(other.Log) < other.Log.LastIndex;

    /// <summary>Null if either has no hash of that revision, as after a compaction.</summary>
    public static bool? HasKeysOf(this SourceFacts one, SourceFacts other, long revision)
        => one.KeyHashes.TryGetValue(revision, out var own) && other.KeyHashes.TryGetValue(revision, out var others)
            ? own == others
            : null;

    // A cluster that restarted empty repeats ids and positions, so those only say where to look: the keys are the
    // proof. Changes of users make no revision, and a standby may copy them ahead of the keys.
    private static bool HasPassedStateOf(SourceFacts one, SourceFacts other)
    {
        var (own, others) = (one.Log, other.Log);

        // A restored copy passes its original's state too, so only a nonce may outrank a log that has nonces.
        var isLater = others.Terms is null && one.Voters.SequenceEqual(other.Voters)
            && (own.LastTerm, own.LastIndex).CompareTo((others.LastTerm, others.LastIndex)) >= 0;
        var hasEntry = (others.Terms is null && own.HasPositionOf(others))
            || (isLater && own.LastTerm == others.LastTerm);
        var hasKeys = (one.Hash is not null && one.Hash == other.Hash)
            || (one.HasKeysOf(other, other.Revision) == true && !other.HasV2Data);
        var hasAccess = one.Access.Version >= other.Access.Version && (one.Access == other.Access || hasEntry
            || (one.CommittedRevision, one.Access.Version).CompareTo((other.Revision, other.Access.Version)) > 0);
        return (hasEntry || isLater || one.Follows(other) || other.Follows(one)) && !one.IsOtherClusterThan(other)
            && one.Revision >= other.Revision && hasKeys && hasAccess;
    }
}
