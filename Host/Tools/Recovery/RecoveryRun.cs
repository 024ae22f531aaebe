using ActorEtcd.Host.Client.EtcdClient;
using ActorEtcd.Host.Tools.Init;
using ActorEtcd.Host.Tools.Output;
using ActorEtcd.Host.Tools.Recovery.Installing;
using ActorEtcd.Host.Tools.Recovery.Planning;
using ActorEtcd.Host.Tools.Recovery.Sources;
using ActorEtcd.Host.Tools.Restore;
using ActorEtcd.Host.Tools.Utl;
using ActorEtcd.Host.Tools.Utl.Backup;

namespace ActorEtcd.Host.Tools.Recovery;

/// <summary>One recovery: reads the sources, shows the plan, asks, and writes.</summary>
internal sealed class RecoveryRun(UtlArguments arguments, CtlConsole console, RestoreProgress progress)
{
    private bool IsJson => arguments.Flags.Text("write-out") == "json";

    public async Task RunAsync()
    {
        CheckFlags();
        var bump = arguments.Flags.Number("bump-revision", min: 1, max: long.MaxValue / 4);
        var (target, isRelative) = BackupInvocation.TargetOf(arguments.Flags);
        var output = OpenOutput();
        if (isRelative && output is MemberOutput { Members.Members.Count: > 1 })
        {
            throw CtlException.BadArguments($"an age is a different time on each member; give all --to-time {target}");
        }

        using var sources = new SourceSet(target, progress)
        {
            KeyFile = arguments.Given("backup-key-file"),
            WalDirectory = arguments.Given("source-wal-dir"),
        };
        foreach (var given in arguments.Each("from").Distinct())
        {
            await sources.AddAsync(given, console.Interrupted);
        }

        var isBackupGiven = sources.Facts.Any(static source => source.Kind == SourceKind.Timeline);
        if (output is FolderOutput { HasBackup: true } && !isBackupGiven)
        {
            progress.Warn("the members have an ETCD_BACKUP_URL, which may hold later writes; give it as --from too");
        }

        var request = new RecoveryRequest(
            arguments.Given("choose") is { } choice ? sources.Resolve(choice) : null,
            arguments.Flags.Switch("accept-loss"),
            sources.IsForEarlierState,
            target.Time);
        var scratch = arguments.Given("scratch-dir") ?? output?.ScratchParent ?? Path.GetTempPath();
        using var selection = new SourceSelection(sources, target, Path.GetFullPath(scratch), progress)
        {
            IsForInstall = output is FolderOutput { ReplacesUnseen: false },
        };
        var plan = await selection.PlanAsync(request, console.Interrupted);
        var earlier = output?.Attempts.Select(static attempt => attempt.Revision) ?? [];
        var known = sources.Facts.Select(static source => source.Revision).Concat(earlier).Max();
        var state = plan.Chosen is null ? null : selection.State;
        var report = new RecoveryReport(sources.Facts, plan, state, checked(known + bump));
        try
        {
            report = await CarryOutAsync(report, selection, output, sources);
        }
        finally
        {
            console.Out.Write(IsJson ? report.Json() : report.ClusterId is null ? "" : report.ResultText());
        }
    }

    private async Task<RecoveryReport> CarryOutAsync(
        RecoveryReport report, SourceSelection selection, IRecoveryOutput? output, SourceSet sources)
    {
        (IsJson ? console.Error : console.Out).Write(report.PlanText());
        if (report.Plan.Chosen is null)
        {
            var remedy = report.Plan.Candidates.IsEmpty
                ? "Give another source with --from, or ask for another state"
                : "Compare the candidates above, and repeat this command with the flags of one";
            throw new CtlException(CtlExit.Error, $"{report.Plan.Reason}. Nothing was written. {remedy}");
        }

        if (output is null)
        {
            progress.Say("Nothing was written. To recover, add --out with the folder of init, or --data-dir.");
            return report;
        }

        if (!arguments.Flags.Switch("yes") && !await console.ConfirmAsync($"Write {output.Description}?"))
        {
            throw new CtlException(CtlExit.Error, "nothing was written; answer yes, or give --yes");
        }

        var cluster = RecoveredCluster.Of(selection.State, selection.Storage, output.Members, report.Revision) with
        {
            Seen = SeenData.Of(sources, output.Attempts),
            Source = report.Plan.Chosen.Identity,
        };
        var steps = output.Write(cluster, progress, console.Interrupted);
        return report with { ClusterId = cluster.ClusterId, Steps = [.. StepsAtArbiter(sources), .. steps] };
    }

    // The new cluster has another id and no epoch, so it neither uses these records nor deletes them.
    private static IEnumerable<RecoveryStep> StepsAtArbiter(SourceSet sources) => sources.Facts
        .Where(static source => source is { HasArbiter: true, Log.ClusterId: not 0 })
        .DistinctBy(static source => source.Log.ClusterId)
        .Select(static source => new RecoveryStep(
            $"Stop the old pair, and delete what its arbiter has in {source.Log.ClusterId:x}/ below the prefix of "
            + "--arbiter. Otherwise one old member that returns can serve alone."));

    private IRecoveryOutput? OpenOutput() => arguments.Given("out") is { } root
        ? new FolderOutput(root, [.. arguments.Flags.List("member").Select(PlannedMember.Parse)])
        {
            ReplacesUnseen = arguments.Flags.Switch("replace-unseen"),
        }
        : arguments.Given("data-dir") is null ? null : new MemberOutput(UtlCommands.RestoreOptionsOf(arguments, ""));

    private void CheckFlags()
    {
        var flags = arguments.Flags;
        var memberFlag = Array.Find(RecoverFlags.OfOneMember, flags.IsGiven);

        // An unset shell variable must not change what the command means.
        var empty = RecoverFlags.Recover.FirstOrDefault(
            flag => flag.Name is "from" or "out" or "data-dir" or "choose" && arguments.Each(flag.Name).Contains(""));
        (bool IsWrong, string Message)[] rules =
        [
            (!flags.IsGiven("from") || arguments.Positional.Count > 0, "give each source with a --from of its own"),
            (empty is not null, $"--{empty?.Name} is empty"),
            (flags.Text("write-out") is not ("simple" or "table" or "json"), "give -w simple or -w json"),
            (flags.IsGiven("out") && memberFlag is not null, $"--out writes all members; leave out --{memberFlag}"),
            (!flags.IsGiven("data-dir") && memberFlag is not null, $"--{memberFlag} needs --data-dir"),
            (flags.IsGiven("member") && !flags.IsGiven("out"), "--member needs --out"),
            (flags.IsGiven("replace-unseen") && !flags.IsGiven("out"), "--replace-unseen needs --out"),
            (flags.Switch("accept-loss") && !flags.IsGiven("choose"), "--accept-loss needs --choose"),
            (!flags.Switch("mark-compacted"), "a recovery always marks its revision as compacted"),
        ];
        if (Array.Find(rules, static rule => rule.IsWrong).Message is { } message)
        {
            throw CtlException.BadArguments(message);
        }
    }
}
