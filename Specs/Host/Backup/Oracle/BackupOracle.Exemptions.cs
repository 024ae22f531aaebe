using ActorEtcd.Host.Backup.Format;
using ActorEtcd.Host.Backup.Reading;
using ActorEtcd.Host.Tools.Restore;

namespace ActorEtcd.Specs.Host.Backup.Oracle;

/// <summary>Results that the oracle accepts in few histories. The spec enforces the ceiling.</summary>
internal sealed partial class BackupOracle
{
    public const string OfferExemption = "histories whose latest state is only offered, beside a lost header";
    public const string StepExemption = "histories with a restart between a step forward and the next archived write";
    public const string GapExemption = "histories that continue another with the same v3 keys across a gap";
    public const string StandInExemption = "histories in which an uploader adds to a run that another has deleted";
    public const string ForkExemption = "histories of one cluster whose intact directory shows a fork";
    public const string BranchExemption = "histories whose only readable branch has the times of another clock";

    private readonly HashSet<string> _exemptions = [];

    /// <summary>The revision at a step forward that no entry followed at once.</summary>
    public long? RevisionAtIdleStep { get; set; }

    /// <summary>A step forward is archived with the next entry, so a member that stops earlier forgets it.</summary>
    public void NoteStop()
    {
        var isUnarchived = RevisionAtIdleStep is { } revision && _promised.All(promise => promise.Revision <= revision);
        if (KnownStep is not null && isUnarchived)
        {
            Exempt(StepExemption);
            KnownStep = null;
        }
    }

    /// <summary>Whether what is left of a run leaves open that it continues the timeline.</summary>
    private bool MayFollow(string run, BackupTimeline timeline)
    {
        var log = _uploads.Where(upload => upload.Value.Run == run && rig.Target.Objects.ContainsKey(upload.Key)
            && !upload.Key.EndsWith(ObjectNames.HeaderSuffix, StringComparison.Ordinal)).ToArray();
        return log.Length > 0
            ? log.Any(upload => upload.Value.Position.Index > timeline.End.Index)
            : ObjectNames.SequenceOf(run) >= ObjectNames.SequenceOf(timeline.Slices[^1].Run.Run)
                || _headers.Values.Any(one => one.Parent?.Run == run && one.Parent.Point.Index > timeline.End.Index);
    }

    /// <summary>
    /// Beside a stand-in, an uploader of the present term can lose its run to the other's retention between two checks
    /// of its header. What it adds meanwhile looks like a loss. A deposed leader has no such excuse.
    /// </summary>
    private void NoteAddition(string? run, BackupRig cluster)
    {
        var isDeleted = run is not null && _prunedRuns.ContainsKey(run);
        var hadStandIn = cluster == rig && rig.Members.Any(static member => member.HasLogged("does not upload"));
        if (isDeleted && hadStandIn && _headers[run!].Term == rig.Term)
        {
            Exempt(StandInExemption);
            WasCorrupted = WasDeleted = true;
        }
    }

    /// <summary>
    /// Two uploaders of the same entries date them by their own clocks. While one's branch cannot be read, the tools
    /// refuse until the operator names the other. That must give a state of the time by some member's clock.
    /// </summary>
    private bool IsNamedBranchOfAnotherClock(
        BackupCatalog catalog, BackupTimeline whole, RestoreTarget target, TrueState state)
    {
        var isRefused = Chosen(catalog, null) is null && Chosen(catalog, ObjectNames.IdOf(whole.Directory)) is null;
        var hasOtherUploader = catalog.Timelines[0].Slices[^1].Run.Member != whole.Slices[^1].Run.Member;
        var isExempt = isRefused && hasOtherUploader && target.Time is { } time
            && HistoryOf(whole).WasIn(state, Clocks.MomentsOf(time, rig.Members.Count));
        if (isExempt)
        {
            Exempt(BranchExemption);
        }

        return isExempt;
    }

    private void Exempt(string name)
    {
        if (_exemptions.Add(name))
        {
            count(name);
        }
    }
}
