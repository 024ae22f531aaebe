using System.Text.Json;
using ActorEtcd.Host.Tools.Init;
using ActorEtcd.Host.Tools.Recovery.Planning;
using ActorEtcd.Persistence.Import;
using ActorEtcd.Specs.Host.Member.Import;
using ActorEtcd.Specs.Host.Tools.Recovery;
using ActorEtcd.Specs.Processes.Host.Cluster;
using ActorEtcd.Specs.Support;
using Xunit;
using Xunit.Abstractions;

namespace ActorEtcd.Specs.Processes.Chaos.Disasters;

/// <summary>
/// <c>recover</c> on generated disasters. The result has every acknowledged write that an intact source of the history
/// holds and none of another history, or the command refuses and offers a candidate that gives such a result.
/// It refuses no plain disaster, except for a torn WAL and for sources that a disk image could have left as well.
/// </summary>
public sealed class DisasterSpec(ITestOutputHelper output)
{
    private int _refusals;
    private int _earlierStates;

    [Fact]
    public async Task Recovery_from_what_a_disaster_leaves_is_right_or_offers_a_right_choice()
    {
        var seed = SpecEnvironment.NextSeed();
        output.WriteLine($"seed {seed}");
        using var root = new TempDir();
        var life = new ClusterLife(root.Path, new Random(seed));
        var remnants = await life.RunAsync(seed);
        var before = RecoverTool.Fingerprint(root.Path);
        var (seeds, count, plain) = (new Random(seed), SpecEnvironment.Length(brief: 80, full: 1000), 0);
        for (var done = 0; done < count; done++)
        {
            using var scratch = new TempDir();
            var random = new Random(seeds.Next());
            var disaster = await Disaster.DrawAsync(remnants, random, scratch.Path);
            plain += disaster.IsPlain ? 1 : 0;
            await CheckLatestAsync(disaster, Path.Combine(scratch.Path, "latest"));
            if (random.Next(4) == 0 && disaster.Required() is [_, ..] writes)
            {
                var revision = writes.Select(static write => write.Value).Order().ElementAt(random.Next(writes.Length));
                await CheckEarlierAsync(disaster, revision, Path.Combine(scratch.Path, "earlier"));
            }
        }

        Remnant[] directories = [.. remnants.Where(static remnant => remnant.Kind == SourceKind.Directory)];
        foreach (var fetched in directories.Where(static remnant => remnant.Eras.Max() <= Era.Production))
        {
            await CheckInstallAsync(fetched, directories);
        }

        await CheckRollbackAsync(remnants, $"--to-revision={life.BeforeMistake.Revision}");
        await CheckRollbackAsync(remnants, $"--to-time={life.BeforeMistake.Time.UtcDateTime:O}");
        await CheckAlarmAsync(life.Alarmed);
        output.WriteLine($"{count} disasters, {plain} plain, {_refusals} refusals, {_earlierStates} earlier states");
        Assert.Equal(before, RecoverTool.Fingerprint(root.Path));
        Assert.NotEqual(0, _refusals);
        Assert.NotEqual(0, _earlierStates);

        // The shares depend on the timing of elections, which no seed repeats.
        if (SpecEnvironment.IsLong)
        {
            Assert.InRange(_refusals, 1, count * 3 / 4);
        }
    }

    [Fact]
    public async Task Recovery_of_a_pair_names_the_writes_made_alone_that_it_lacks_and_drops_the_epoch()
    {
        var seed = SpecEnvironment.NextSeed();
        output.WriteLine($"seed {seed}");
        using var root = new TempDir();
        var random = new Random(seed);
        var life = new PairLife(root.Path, random);
        var remnants = await life.RunAsync();
        for (var done = 0; done < SpecEnvironment.Length(brief: 20, full: 300); done++)
        {
            using var scratch = new TempDir();
            var directory = Path.Combine(scratch.Path, "latest");
            var disaster = done < remnants.Count
                ? new Disaster([Era.Early], [remnants[done]])
                : await Disaster.DrawAsync(remnants, random, scratch.Path);
            if (await CheckLatestAsync(disaster, directory) is not { } plan)
            {
                continue;
            }

            Assert.True(Restored.Read(new ImportPaths(directory, null)).Applier.Configuration.Epoch.IsNone);
            var lacksWrites = life.Acknowledged.Keys.Except(RecoverTool.Read(directory).Keys).Any();
            var showsPair = disaster.IsPlain && disaster.Sources.Any(static one => one.Kind != SourceKind.Snapshot);
            var warning = showsPair ? "wrote alone" : "any change after";
            Assert.True(!lacksWrites || plan.Contains(warning, StringComparison.Ordinal), $"{disaster}\n{plan}");
        }
    }

    private static Task<EtcdctlResult> RecoverAsync(Disaster disaster, string directory, params string[] flags)
        => RecoverTool.RunAsync([.. disaster.Flags, "--yes", "-wjson", "--data-dir", directory, .. flags]);

    // A snapshot does not show whether a term that no log has is the cluster's or a disk image's.
    private static bool HasSnapshotOfUnknownLeader(JsonElement report)
    {
        var terms = report.GetProperty("sources").EnumerateArray().ToLookup(
            static source => source.GetProperty("kind").ValueEquals("snapshot"),
            static source => source.TryGetProperty("term", out var term) ? term.GetInt64() : (long?)null);
        return terms[true].Max() > terms[false].Max();
    }

    /// <summary>No host loses a write that no source had, although a copy among them has higher revisions.</summary>
    private static async Task CheckInstallAsync(Remnant fetched, Remnant[] hosts)
    {
        using var scratch = new TempDir();
        var folder = Path.Combine(scratch.Path, "cluster");
        var copy = hosts.Single(static host => host.Eras.Contains(Era.Staging));
        InitCommand.Run(["--member=m1=10.0.0.1", "--out", folder], DateTimeOffset.UtcNow);
        string[] sources = ["--from", fetched.Path, "--from", copy.Path, "--choose", fetched.Path];
        (await RecoverTool.RunAsync([.. sources, "--yes", "--out", folder])).Succeeded();
        var seen = fetched.Holds.SetItems(copy.Holds);
        foreach (var host in hosts.Where(host => host == fetched || !host.Holds.Keys.All(seen.ContainsKey)))
        {
            await InstallAsync(folder, host, host == fetched ? "is installed" : "has not seen");
        }
    }

    /// <summary>The hosts have writes that the backup lacks. Only those of its own history are given up.</summary>
    private static async Task CheckRollbackAsync(List<Remnant> remnants, string target)
    {
        using var scratch = new TempDir();
        var folder = Path.Combine(scratch.Path, "cluster");
        var backup = remnants.First(static one => one.Kind == SourceKind.Timeline && one.Eras.Contains(Era.Production));
        InitCommand.Run(["--member=m1=10.0.0.1", "--out", folder], DateTimeOffset.UtcNow);
        var result = await RecoverTool.RunAsync("--from", backup.Path, target, "--yes", "--out", folder);

        // After an election at that very time, the backup cannot tell the revision.
        if (result.ExitCode != 0 && result.All.Contains("is uncertain", StringComparison.Ordinal))
        {
            return;
        }

        result.Succeeded();
        foreach (var host in remnants.Where(static remnant => remnant.Kind == SourceKind.Directory))
        {
            await InstallAsync(folder, host, host.Eras.Max() <= Era.Production ? "is installed" : "has not seen");
        }
    }

    private static async Task InstallAsync(string folder, Remnant host, string expected)
    {
        var file = Directory.GetFiles(folder, "*.bundle", SearchOption.AllDirectories).Single();
        var data = $"{folder}.{Path.GetFileName(host.Path)}";
        await DirectoryCopy.MakeAsync(host.Path, data);
        var result = await RecoverTool.RunAsync(
            await File.ReadAllBytesAsync(file), "install", "--user=", $"--data-dir={data}", $"--config-dir={data}.etc");
        Assert.True(result.All.Contains(expected, StringComparison.Ordinal), $"over {host.Path}: {result.All}");
    }

    private static async Task CheckAlarmAsync(string[] directories)
    {
        for (var count = 1; count <= directories.Length; count++)
        {
            var result = await RecoverTool.RunAsync([.. directories[..count].Select(static path => $"--from={path}")]);
            Assert.DoesNotContain($"Chosen: {directories[0]}", result.Output, StringComparison.Ordinal);
            Assert.DoesNotContain($"Recommended: {directories[0]}", result.Output, StringComparison.Ordinal);
            Assert.Contains("which a CORRUPT alarm names", result.Output, StringComparison.Ordinal);
        }
    }

    /// <returns>The plan, unless it needed a choice.</returns>
    private async Task<string?> CheckLatestAsync(Disaster disaster, string directory)
    {
        var result = await RecoverAsync(disaster, directory);
        var report = result.Report();
        if (result.ExitCode == 0)
        {
            var fault = disaster.FaultOf(directory);
            Assert.True(fault is null, $"{disaster}: {fault}\n{result.Errors}");
            return result.Errors;
        }

        _refusals++;
        Assert.False(Path.Exists(directory) || report.TryGetProperty("chosen", out _), result.Errors);
        var reason = report.GetProperty("reason").ToString();
        var isInDoubt = reason.Contains("torn write", StringComparison.Ordinal)
            || (disaster.HasOutdatedQuorum && reason.Contains("without a quorum's", StringComparison.Ordinal))
            || HasSnapshotOfUnknownLeader(report);
        Assert.True(!disaster.IsPlain || isInDoubt, $"{disaster} needs no choice\n{result.Errors}");

        string[] candidates = report.TryGetProperty("candidates", out var listed)
            ? [.. listed.EnumerateArray().Select(static name => name.ToString())]
            : [];
        foreach (var candidate in candidates)
        {
            (await RecoverAsync(disaster, directory, "--choose", candidate, "--accept-loss")).Succeeded();
            if (disaster.FaultOf(directory) is null)
            {
                return null;
            }

            Directory.Delete(directory, recursive: true);
        }

        Assert.True(disaster.Required() is [], $"{disaster}: no candidate is right\n{result.Errors}");
        return null;
    }

    private async Task CheckEarlierAsync(Disaster disaster, long revision, string directory)
    {
        var result = await RecoverAsync(disaster, directory, $"--to-revision={revision}");
        if (result.Report().TryGetProperty("sourceRevision", out var reached))
        {
            _earlierStates++;
            var fault = reached.GetInt64() == revision ? disaster.FaultOf(directory, revision) : $"it is at {reached}";
            Assert.True(fault is null, $"{disaster} to revision {revision}: {fault}\n{result.Errors}");
        }
    }
}
