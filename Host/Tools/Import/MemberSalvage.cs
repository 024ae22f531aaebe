using ActorEtcd.Apply;
using ActorEtcd.Host.Member.Import;
using ActorEtcd.Lease;
using ActorEtcd.Log;
using ActorEtcd.Members;
using ActorEtcd.Messages;
using ActorEtcd.Persistence.EtcdData;
using ActorEtcd.Persistence.Salvage;
using ActorEtcd.Store;

namespace ActorEtcd.Host.Tools.Import;

/// <summary>Rebuilds the state of a dead member from whatever is intact, and lists what is not. The same files give the same state.</summary>
/// <param name="segments">The source's segments, if the caller has already verified some.</param>
internal sealed class MemberSalvage(
    SalvageSource source, StateImport import, Action<string> warn, SegmentSalvage? segments = null)
{
    /// <summary>Long enough for a surviving holder to reconnect, and for the operator to look at the keys.</summary>
    private const long RecreatedLeaseSeconds = 3600;

    private readonly SegmentSalvage _segments = segments ?? new(source);

    /// <summary>Whether the caller compares the source with those of the other members.</summary>
    public bool IsCompared { get; init; }

    /// <summary>Whether the source is a whole earlier state, and the caller reports what that lacks.</summary>
    public bool IsOlderCopy { get; init; }

    /// <summary>Null unless the member is or was a standby's. The result is an ordinary cluster's.</summary>
    public StandbyState? Standby { get; private set; }

    /// <summary>Whether the member may have had later entries.</summary>
    public bool HasLostTail { get; private set; }

    /// <summary>What the member had, or may have had, and the result lacks.</summary>
    public List<string> Losses { get; } = [];

    /// <summary>The last log entry that the result includes.</summary>
    public (long Term, long Index) Last { get; private set; }

    /// <exception cref="EtcdDataException">Nothing is intact.</exception>
    public Applier Run()
    {
        var replay = LogSalvage.Best(source, _segments, warn);
        Last = replay.Last;
        if (Last.Index == 0 && _segments.LastRevision == 0)
        {
            throw new EtcdDataException(
                $"nothing can be salvaged from {source.Member}: {string.Join("; ", replay.Losses)}; restore another member's directory or a snapshot");
        }

        // The commit index is saved lazily, so the entries after it may have been acknowledged too.
        var applier = Load(replay.Log.Manifest);
        StateImport.Apply(applier, replay.Log.Entries);
        WarnOfOtherMembers(replay, applier.Configuration);
        var standby = LeaveStandby(applier);
        var hasHoles = Losses.Count > 0;
        var replayed = applier.Store.Revision;
        Losses.AddRange(replay.Losses);
        var wasRecovering = source.WasRecovering && !IsOlderCopy;
        if (wasRecovering)
        {
            Losses.Add($"the member had not finished recovering its log from its peers; {Path.Combine(source.Member, "damaged-N")} may hold more");
        }

        // In a standby's files, records beyond the log may be part of an unfinished copy, which is no state that its source ever had.
        var mayAddNewer = standby is null || (!standby.IsActive && (wasRecovering || !replay.Losses.IsEmpty));
        var revision = mayAddNewer ? Math.Max(replayed, _segments.LastRevision) : replayed;
        if (hasHoles || revision > replayed)
        {
            applier = Rebuild(applier, hasHoles, revision);
        }

        HasLostTail = wasRecovering || !replay.Losses.IsEmpty || applier.Store.Revision > replayed;
        if (HasLostTail)
        {
            ReportLostTail(applier, replayed, hasCheckpoint: replay.Log.Manifest is not null && !wasRecovering);
        }

        return applier;
    }

    /// <summary>The first state at an earlier revision; null if no checkpoint and log lead to it.</summary>
    public Applier? RunTo(long revision)
    {
        var replay = LogSalvage.Best(source, _segments, warn, revision);
        var applier = Load(replay.Log.Manifest);
        Last = (replay.Log.BaseTerm, replay.BaseIndex);
        foreach (var entry in replay.Log.Entries.TakeWhile(_ => applier.Store.Revision < revision))
        {
            StateImport.Apply(applier, [entry]);
            Last = (entry.Term, entry.Index);
        }

        LeaveStandby(applier);
        if (applier.Store.Revision != revision)
        {
            return null;
        }

        applier = Losses.Count > 0 ? Rebuild(applier, hasHoles: true, revision) : applier;
        Losses.AddRange(replay.Losses);
        return applier;
    }

    private Applier Load(CheckpointManifest? checkpoint)
    {
        if (checkpoint is null)
        {
            return import.Open(StoreManifest.Empty, new ReplicatedState(MemberTable.Of(0, []), [], []), RaftConfiguration.Empty);
        }

        var store = checkpoint.Store;
        var stored = store.Segments[..^store.StagedSegments];
        var records = stored.SelectMany(_segments.Records);
        if (stored.Select(_segments.DefectOf).OfType<string>().ToList() is [_, ..] defects)
        {
            Losses.AddRange(defects);
            Losses.Add("keys changed in the lost records are missing, outdated or no longer deleted, "
                + $"and writes after revision {store.Revision} that depended on them may have other outcomes and revisions");
            records = _segments.AllRecords().TakeWhile(record => record.Revision.Main <= store.Revision);
        }

        var applier = import.Open(import.Copy(records).Complete(store.Revision, store.CompactRevision), StateOf(checkpoint), checkpoint.Configuration);
        foreach (var staged in store.Segments[stored.Length..])
        {
            if (_segments.DefectOf(staged) is { } defect)
            {
                Losses.Add($"{defect}, so what this standby copied after revision {store.Revision} is lost");
                applier.Store.DropStaged();
                break;
            }

            applier.Store.Stage([.. _segments.Records(staged).Select(static record => new SourceRecord(record.Revision, record.IsTombstone, record.Record.ToArray()))]);
        }

        return applier;
    }

    /// <summary>Makes a standby's state that of an ordinary cluster, and returns what it was.</summary>
    private StandbyState? LeaveStandby(Applier applier)
    {
        var standby = Standby = applier.Standby;
        if (standby is { Phase: StandbyPhase.Loading })
        {
            throw new EtcdDataException($"{source.Member} belongs to a standby that had not finished its first copy of its source; there is nothing to restore");
        }

        if (standby is not null)
        {
            StandbyExit.Apply(applier, warn);
            applier.Publish(Last.Index, Last.Term);
        }

        return standby;
    }

    private ReplicatedState StateOf(CheckpointManifest checkpoint)
    {
        var parts = checkpoint.Store.StateSegments;
        if (parts.FirstOrDefault(info => _segments.DefectOf(info) is not null) is not { } lost)
        {
            return ReplicatedStateCodec.Decode(checkpoint.State.Memory, parts.SelectMany(_segments.Records).Select(static part => part.Record));
        }

        Losses.Add($"{source.SegmentPath(lost.Id)} is missing or corrupt: the leases, v2 keys and v2 users of revision {checkpoint.Store.Revision} "
            + "are lost, and so are later writes that used those leases");
        return ReplicatedStateCodec.DecodeHead(checkpoint.State.Memory);
    }

    /// <summary>Adds the records that are newer than the log, up to the revision, and makes the result consistent.</summary>
    private Applier Rebuild(Applier replayed, bool hasHoles, long revision)
    {
        var view = replayed.Store.View;
        var newer = _segments.AllRecords().SkipWhile(record => record.Revision.Main <= view.Revision).TakeWhile(record => record.Revision.Main <= revision);
        hasHoles |= ReportGaps(newer, view.Revision);

        // A watcher must get "compacted" rather than a history with holes.
        var store = import.Copy(view.Records().Concat(newer)).Complete(revision, hasHoles ? revision : view.CompactRevision);
        replayed.Store.Abandon(store);
        var applier = import.Open(store, replayed.CaptureState(), replayed.Configuration);
        RecreateLeases(applier);
        return applier;
    }

    private bool ReportGaps(IEnumerable<StoreRecord> records, long after)
    {
        var previous = new Revision(after, 0);
        var (gaps, from, to) = (0, 0L, 0L);
        foreach (var revision in records.Select(static record => record.Revision))
        {
            if (revision != new Revision(previous.Main + 1, 0) && revision != new Revision(previous.Main, previous.Sub + 1))
            {
                (gaps, from, to) = (gaps + 1, gaps == 0 ? previous.Main : from, revision.Main);
            }

            previous = revision;
        }

        if (gaps > 0)
        {
            Losses.Add($"the history has {gaps} gaps within revisions {from} to {to}, from compaction or from lost records: "
                + "keys changed there may be missing, outdated or no longer deleted");
        }

        return gaps > 0;
    }

    // A key whose lease does not exist would never expire, and a lock would stay held forever.
    private void RecreateLeases(Applier applier)
    {
        var keys = applier.Store.View.Range(new RangeRequest { Key = new byte[1], RangeEnd = new byte[1] }).Kvs;
        var lost = keys.Select(static kv => KeyValue.Parse(kv.Span).Lease).Where(lease => !lease.IsNone && !applier.Exists(lease)).Distinct().ToList();
        lost.ForEach(lease => applier.Leases.Restore(new LeaseRecord(lease, RecreatedLeaseSeconds)));
        if (lost.Count > 0)
        {
            Losses.Add($"{lost.Count} lost leases still have keys and are recreated with a TTL of {RecreatedLeaseSeconds} seconds");
        }
    }

    private void ReportLostTail(Applier applier, long replayed, bool hasCheckpoint)
    {
        Losses.Add($"any writes after revision {applier.Store.Revision} are lost");
        Losses.Add(Last.Index == 0
            ? "all users, roles, leases, alarms, quotas and v2 keys are lost"
            : $"any changes to authentication, users, roles, leases, alarms, quotas and v2 keys after log entry {Last.Index} (revision {replayed}) are lost");

        // Authentication cannot be enabled without a user, so a checkpoint and log that have none show that it was not in use.
        if (!applier.Auth.IsEnabled && (!hasCheckpoint || applier.Auth.Users.Count > 0))
        {
            Losses.Add("AUTHENTICATION IS OFF in the result and may have been on in the source: if so, enable it before clients can connect");
        }
    }

    private void WarnOfOtherMembers(LogReplay replay, RaftConfiguration group)
    {
        if (IsCompared || group.Members.Length <= 1)
        {
            return;
        }

        warn($"the source was one of {group.Members.Length} members and may lack writes that the others acknowledged; "
            + "'actor-etcd recover' chooses among several directories and backups");
        if (Last.Index > replay.Log.CommitIndex)
        {
            warn($"log entries {replay.Log.CommitIndex + 1} to {Last.Index} are not known to be committed; they are included because they may have been acknowledged");
        }
    }
}
