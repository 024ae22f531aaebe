using ActorEtcd.Backup;
using ActorEtcd.Host.Backup.Format;
using ActorEtcd.Host.Backup.Reading;
using ActorEtcd.Host.Tools.Output;
using ActorEtcd.Store;

namespace ActorEtcd.Host.Tools.Restore;

/// <summary>
/// Verifies one timeline. It reads every object, then replays each restorable range from its oldest checkpoint, comparing the archived
/// hashes after every entry. The range's newest checkpoint, which a restore would use, must lead to the same keys.
/// </summary>
/// <param name="cluster">The HashKV of a running cluster, which the replay must pass through; null for none.</param>
/// <param name="facts">What else it must pass through.</param>
internal sealed class TimelineVerification(BackupArchive archive, string scratchParent, KvHash? cluster, ClusterFacts? facts, RestoreProgress progress)
{
    private readonly List<ClusterFacts.Fact> _unmet = [.. facts?.Known ?? []];
    private KvHash? _atCluster;

    /// <summary>Whether the replay had the cluster's keys, but not all of its other facts.</summary>
    public bool LacksFacts => HoldsCluster && _unmet.Count > 0;

    public List<string> Failures { get; } = [];

    /// <summary>The newest state that was restored.</summary>
    public BackupPoint? Restored { get; private set; }

    /// <summary>The hash of that state.</summary>
    public KvHash Hash { get; private set; }

    /// <summary>Whether the replay came to the cluster's revision and compact revision.</summary>
    public bool HasMetCluster => _atCluster is not null;

    /// <summary>Whether it had the cluster's hash there.</summary>
    public bool HoldsCluster => HasMetCluster && _atCluster == cluster;

    public async Task RunAsync(BackupTimeline listed, CancellationToken cancellation)
    {
        progress.Say($"reading every object of timeline {listed.Id}");
        var read = 0L;
        var timeline = await TimelineCheck.RunAsync(
            archive, listed, readsAll: true, bytes => progress.Report($"read {UtlOutput.Bytes(Interlocked.Add(ref read, bytes))}"), cancellation);
        foreach (var problem in timeline.Problems)
        {
            // The cluster recorded these itself, and they stay until the retention has passed.
            if (problem.Kind is BackupProblemKind.Gap or BackupProblemKind.Unfinished)
            {
                progress.Warn(problem.ToString());
            }
            else
            {
                Failures.Add(problem.ToString());
            }
        }

        await ReplayAsync(timeline, cancellation);
        if (Failures.Count == 0 && Restored?.Index != timeline.End.Index)
        {
            Failures.Add($"the newest archived state, {RestoreTarget.Describe(timeline.End)}, cannot be restored; "
                + (Restored is { } last ? $"the last restorable revision is {last.Revision}" : "nor can any other"));
        }

        if (cluster is { } expected && _atCluster != expected)
        {
            Failures.Add(_atCluster is { } restored
                ? $"at revision {expected.HashRevision} the cluster's hash is {expected.Hash} and the backup's {restored.Hash}"
                : $"the cluster's state (revision {expected.HashRevision}, compacted at {expected.CompactRevision}) cannot be restored from this timeline, "
                    + $"which ends with {RestoreTarget.Describe(timeline.End)}");
        }

        if (LacksFacts)
        {
            Failures.Add($"the cluster's {string.Join(", ", _unmet.Select(static fact => fact.Name))} cannot be restored from this timeline, "
                + $"which has its keys, and ends with {RestoreTarget.Describe(timeline.End)}");
        }
    }

    // The replay begins with the objects that retention deletes next. Each repetition has fewer runs.
    private async Task ReplayAsync(BackupTimeline timeline, CancellationToken cancellation)
    {
        foreach (var range in timeline.Ranges)
        {
            try
            {
                await VerifyAsync(timeline, range, cancellation);
            }
            catch (NotRestorableException failure)
            {
                if (await TimelineCheck.WithoutExpiredAsync(archive, timeline, cancellation) is { } rest)
                {
                    progress.Say($"retention has deleted the revisions before {rest.Slices[0].Run.Start.Revision} meanwhile; replaying the rest");
                    await ReplayAsync(rest, cancellation);
                    return;
                }

                Restored = failure.LastRestorable ?? Restored;
                Failures.Add(failure.Message + (Restored is { } last ? $"; the last restorable revision is {last.Revision}" : ""));
            }
        }
    }

    private async Task VerifyAsync(BackupTimeline timeline, BackupRange range, CancellationToken cancellation)
    {
        BackupBase[] bases = [.. timeline.Bases.Where(one => one.Point.Index >= range.First.Index && one.Point.Index <= range.Last.Index)];
        var hash = await HashAsync(timeline, bases[0], range.Last, cancellation);
        if (bases.Length > 1 && await HashAsync(timeline, bases[^1], range.Last, cancellation) != hash)
        {
            Failures.Add($"the checkpoints of revisions {bases[0].Point.Revision} and {bases[^1].Point.Revision} lead to different keys at revision {range.Last.Revision}; "
                + "one of them came from a member with corrupt data");
        }

        (Restored, Hash) = (range.Last, hash);
    }

    private async Task<KvHash> HashAsync(BackupTimeline timeline, BackupBase checkpoint, BackupPoint end, CancellationToken cancellation)
    {
        using var scratch = new ScratchStore(scratchParent, progress);
        var replay = new BackupReplay(archive, timeline, scratch.Import, progress) { Visit = state => Compare(state, timeline) };
        var state = await replay.FromAsync(checkpoint, new RestoreTarget(Index: end.Index), cancellation);
        return state.Publish().HashKv(0);
    }

    private void Compare(RestoredState state, BackupTimeline timeline)
    {
        // An earlier state proves nothing: a lost revoke leads back to the leases before the grant. The timeline may end before the
        // cluster's index, because entries that change nothing are uploaded late.
        if (state.Point.Index >= facts?.Index || state.Point.Index == timeline.End.Index)
        {
            _unmet.RemoveAll(fact => fact.HoldsIn(state.Applier));
        }

        // HashKV depends on the compact revision, so only the state in which both revisions are the cluster's is comparable.
        var store = state.Applier.Store;
        if (_atCluster is null && store.Revision == cluster?.HashRevision && store.CompactRevision == cluster?.CompactRevision)
        {
            _atCluster = state.Publish().HashKv(0);
        }
    }
}
