using ActorEtcd.Host.Backup.Reading;
using ActorEtcd.Host.Client.EtcdClient;
using ActorEtcd.Host.Member.Import;
using ActorEtcd.Host.Member.Standby.Promotion;
using ActorEtcd.Host.Server.Startup;
using ActorEtcd.Host.Tools.Restore;
using ActorEtcd.Messages;
using ActorEtcd.Persistence.Import;

namespace ActorEtcd.Host.Tools.Utl.Backup;

/// <summary><c>backup restore</c>, into a data directory or a snapshot file.</summary>
internal static class BackupRestoreCommand
{
    public static async Task<int> RunAsync(BackupInvocation invocation)
    {
        var (target, isRelative) = invocation.Target();
        if (invocation.Flags.IsGiven("source-wal-dir"))
        {
            throw CtlException.BadArguments("--source-wal-dir needs a data directory as the source, not a backup; for the new member's WAL, use --wal-dir");
        }

        await (invocation.Flags.IsGiven("snapshot-file") ? ToSnapshotAsync(invocation, target) : ToMemberAsync(invocation, target, isRelative));
        return CtlExit.Success;
    }

    private static async Task ToMemberAsync(BackupInvocation invocation, RestoreTarget target, bool isRelative)
    {
        var options = UtlCommands.RestoreOptionsOf(invocation.Arguments, invocation.Arguments.Positional[0]);
        var (self, members) = ServerStartup.MembersOf(options.InitialCluster, options.Name, options.AdvertisePeerUrls, options.InitialClusterToken);
        var isOneOfSeveral = members.Members.Count > 1;
        if (isRelative && isOneOfSeveral)
        {
            throw CtlException.BadArguments(
                $"an age is a different time on each member, and they would reject each other; give all members this time instead: {invocation.CommandFor("to-time", target.ToString())}");
        }

        var (timeline, highest) = await ChooseAsync(invocation);
        target.CheckIsIn(timeline);
        RestoredState? state = null;
        var result = await Task.Factory.StartNew(
            () => MemberImport.Create(new ImportPaths(options.DataDirectory, options.WalDirectory), Build, invocation.Progress.Say),
            CancellationToken.None,
            TaskCreationOptions.LongRunning,
            TaskScheduler.Default);
        invocation.Progress.Say($"{Summary(timeline, state!)} into {result.DataDirectory}: cluster id {result.ClusterId:x}, member id {result.MemberId}");
        var raised = result.Revision - state!.Point.Revision;
        if (raised > 0)
        {
            invocation.Progress.Say($"raised the revision to {result.Revision}, and marked it as compacted");
        }

        if (isOneOfSeveral)
        {
            invocation.Progress.Say("the restore of every other member must report the same cluster id; "
                + $"once a restored member runs, that needs --bump-revision {raised}");
        }

        MemberSeed Build(StateImport import)
        {
            // An import is synchronous, and has a thread of its own here.
            state = RestoreAsync(invocation, timeline, import, target).GetAwaiter().GetResult();
            var isChosen = invocation.Flags.IsGiven("bump-revision") || options.RevisionBump == 0;
            var bump = isChosen ? options.RevisionBump : BumpOver(highest - state.Point.Revision);
            return MemberSeed.OfNewCluster(self, options.Name, members, state.Applier, bump);
        }
    }

    /// <summary>
    /// Also passes the revisions of earlier restores that the backup knows. Whole steps keep the members equal while
    /// the backup grows, and rounding keeps at least half a step for writes that it lacks.
    /// </summary>
    internal static long BumpOver(long laterRevisions)
    {
        const long Step = BumpRequest.DefaultAmount;
        return (1 + ((Math.Max(0, laterRevisions) + (Step / 2)) / Step)) * Step;
    }

    private static async Task ToSnapshotAsync(BackupInvocation invocation, RestoreTarget target)
    {
        var ofMember = UtlFlags.Restore.Where(static flag => flag.Name is not ("skip-hash-check" or "bump-revision"));
        if (ofMember.FirstOrDefault(flag => invocation.Flags.IsGiven(flag.Name)) is { } misplaced)
        {
            throw CtlException.BadArguments($"--{misplaced.Name} does not apply to --snapshot-file; pass it to the snapshot restore of that file");
        }

        var file = Path.GetFullPath(invocation.Arguments.Given("snapshot-file") ?? throw CtlException.BadArguments("--snapshot-file needs a file name"));
        var directory = Path.GetDirectoryName(file);
        if (Path.Exists(file) || !Directory.Exists(directory))
        {
            throw new CtlException(CtlExit.Error, $"{(Path.Exists(file) ? $"{file} exists" : $"{directory} is not a directory")}; choose another --snapshot-file");
        }

        var version = UtlCommands.CompatVersionOf(invocation.Arguments);
        long? chosenBump = invocation.Flags.IsGiven("bump-revision")
            ? invocation.Flags.Number("bump-revision", max: BumpRequest.AmountMax)
            : null;
        var (timeline, highest) = await ChooseAsync(invocation);
        using var scratch = new ScratchStore(invocation.ScratchParent(directory), invocation.Progress);
        var state = await RestoreAsync(invocation, timeline, scratch.Import, target);

        // The restore of the file adds the last step, but cannot know of the others.
        var bump = chosenBump ?? (BumpOver(highest - state.Point.Revision) - BumpRequest.DefaultAmount);
        var revision = state.Applier.Store.Bump(bump);
        SnapshotExport.Write(state, file, version, invocation.Progress, invocation.Interrupted);
        invocation.Progress.Say($"{Summary(timeline, state)} into {file}");
        if (bump > 0)
        {
            invocation.Progress.Say($"raised the revision to {revision}, and marked it as compacted");
        }
    }

    /// <returns>The chosen timeline, and the highest revision of any.</returns>
    private static async Task<(BackupTimeline Chosen, long Highest)> ChooseAsync(BackupInvocation invocation)
    {
        var catalog = await invocation.ReadCatalogAsync();
        var chosen = TimelineChoice.Of(invocation, catalog);
        if (catalog.Timelines.Count(timeline => timeline.ClusterId == chosen.ClusterId) > 1)
        {
            invocation.Progress.Warn($"several timelines have the cluster id of {chosen.Id}, so it may be a copy's, "
                + "whatever its revision; 'actor-etcd recover' compares them with the members' data directories");
        }

        return (chosen, catalog.Timelines.Max(static timeline => timeline.End.Revision));
    }

    private static async Task<RestoredState> RestoreAsync(BackupInvocation invocation, BackupTimeline timeline, StateImport import, RestoreTarget target)
    {
        var replay = new BackupReplay(invocation.Archive, timeline, import, invocation.Progress) { SkipsHashCheck = invocation.Flags.Switch("skip-hash-check") };
        var state = await replay.RestoreAsync(target, invocation.Interrupted);
        invocation.Progress.Say($"replayed the log of cluster {TimelineTable.ClusterIdOf(timeline)} "
            + $"to term {state.Point.Position.Term}, index {state.Point.Index}");
        if (state.Applier.Alarms.Any(Fence.IsFence))
        {
            invocation.Progress.Warn("a standby had fenced the cluster for its promotion, so the restored cluster rejects writes. If that standby was promoted, "
                + "it has the newer data, and without the fence both accept writes. Run `etcdctl standby status` at every standby, "
                + "and `etcdctl alarm disarm --fence` only if none is promoted or promoting");
        }
        else if (!state.Applier.Alarms.IsEmpty)
        {
            invocation.Progress.Warn("an alarm was active then, so the restored cluster rejects writes until you run `etcdctl alarm disarm`");
        }

        return state;
    }

    private static string Summary(BackupTimeline timeline, RestoredState state)
        => $"restored {state.Applier.Store.View.KeyCount} keys of timeline {timeline.Id}, {RestoreTarget.Describe(state.Point)},";
}
