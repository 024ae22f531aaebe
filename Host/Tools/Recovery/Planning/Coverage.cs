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
            || (!areBranches && !isContradicted && (one.Log.Covers(other.Log) || HasStateOf(one, other)));
    }

    public static bool HasReplacedTailOf(this SourceFacts one, SourceFacts other)
        => one.Covers(other) && one.Log.SharedWith(other.Log) < other.Log.LastIndex;

    /// <summary>Null if either has no hash of that revision, as after a compaction.</summary>
    public static bool? HasKeysOf(this SourceFacts one, SourceFacts other, long revision)
        => one.KeyHashes.TryGetValue(revision, out var own) && other.KeyHashes.TryGetValue(revision, out var others)
            ? own == others
            : null;

    // A restored copy repeats its original's ids and positions, and has passed through its state. If an equal earlier
    // state counted as proof, a staging copy would win over its stopped original. So the final states must be equal,
    // except between a standby and its source, of which only one takes writes.
    private static bool HasStateOf(SourceFacts one, SourceFacts other)
    {
        var hasKeys = (one.Hash is not null && one.Hash == other.Hash)
            || (one.HasKeysOf(other, other.Revision) == true && !other.HasV2Data);
        if (one.Follows(other) || other.Follows(one))
        {
            // Changes of users make no revision, and a standby may copy them ahead of the keys.
            var hasAccess = one.Access == other.Access || one.Access.Version > other.Access.Version;
            return hasKeys && hasAccess && one.Revision >= other.Revision;
        }

        var isEqual = hasKeys && (one.Revision, one.Access) == (other.Revision, other.Access);
        return isEqual && other.Log.Terms is null && !one.IsOtherClusterThan(other);
    }
}
