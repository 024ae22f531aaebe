using ActorEtcd.Host.Backup.Format;
using ActorEtcd.Host.Backup.Reading;
using Xunit;

namespace ActorEtcd.Specs.Host.Backup.Oracle;

/// <summary>Losses that random faults seldom make. Each is tried on a copy of the archive.</summary>
internal sealed partial class BackupOracle
{
    public async Task CheckLossesAsync()
    {
        var catalog = await BackupCatalog.ReadAsync(rig.Archive, default);
        var problems = catalog.Problems;
        Assert.True(WasCorrupted || problems.IsEmpty, $"nothing was lost, but: {string.Join("; ", problems)}");

        foreach (var directory in catalog.Timelines.Select(static timeline => timeline.Directory).Distinct())
        {
            await CheckLostKindsAsync(directory);
        }

        foreach (var timeline in catalog.Timelines.Where(_ => !WasCorrupted))
        {
            await CheckLostBranchesAsync(timeline);
        }
    }

    // While any object of a timeline is left, no other timeline may pass for the only one.
    private async Task CheckLostKindsAsync(string directory)
    {
        string[] kinds =
        [
            "/segments/", "/log/", ObjectNames.HeaderSuffix, ObjectNames.BaseSuffix, ObjectNames.EndSuffix,
            ObjectNames.PrunedSuffix, ObjectNames.KeptSuffix, ObjectNames.ReleasedSuffix,
        ];
        var names = rig.Target.Names(directory).ToLookup(name => kinds.First(kind => name.Contains(kind, StringComparison.Ordinal)));
        for (var subset = 1; subset < 1 << names.Count; subset++)
        {
            string[] left = [.. kinds.Where(names.Contains).Where((_, at) => (subset & (1 << at)) != 0)];
            var catalog = await CatalogOfAsync(left.SelectMany(kind => names[kind]));
            Assert.False(catalog is { Timelines: [], Problems: [] }, $"a timeline with only {string.Join(" and ", left)} left is not reported");
        }
    }

    // Without its header, nothing shows that a branch is not a fork.
    private async Task CheckLostBranchesAsync(BackupTimeline timeline)
    {
        foreach (var branch in timeline.Redundant.Where(slice => slice.End.Index > Math.Max(slice.Run.Start.Index, timeline.Slices[0].Run.Start.Index)))
        {
            var lost = rig.Target.Names(ObjectNames.OfRun(timeline.Directory, branch.Run.Run, ""));
            if (timeline.Redundant.All(slice => slice.Run.Parent?.Run != branch.Run.Run)
                && await CatalogOfAsync(rig.Target.Names(timeline.Directory).Except(lost)) is { Timelines: [_] } catalog)
            {
                // A run that another branch has replaced is still the parent of one on the timeline.
                var isParent = timeline.Slices.Any(slice => slice.Run.Parent?.Run == branch.Run.Run);
                var isReported = !catalog.Problems.IsEmpty
                    || (isParent && catalog.Timelines[0].Problems.Any(problem => lost.Contains(problem.Name)));
                Assert.True(isReported, $"the branch up to entry {branch.End.Index} has lost its header unreported");
            }
        }
    }

    private Task<BackupCatalog> CatalogOfAsync(IEnumerable<string> names) => BackupCatalog.ReadAsync(new BackupArchive(CopyOf(names), rig.Key), default);

    private MemoryTarget CopyOf(IEnumerable<string> names)
    {
        var copy = new MemoryTarget();
        foreach (var name in names)
        {
            copy.Objects[name] = rig.Target.Objects[name];
        }

        return copy;
    }
}
