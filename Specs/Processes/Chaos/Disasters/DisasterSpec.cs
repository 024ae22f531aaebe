using System.Collections.Immutable;
using ActorEtcd.Host.Tools.Init;
using ActorEtcd.Host.Tools.Recovery.Planning;
using ActorEtcd.Persistence.DataDir;
using ActorEtcd.Persistence.Import;
using ActorEtcd.Specs.Host.Member.Import;
using ActorEtcd.Specs.Host.Tools.Recovery;
using ActorEtcd.Specs.Processes.Host.Cluster;
using ActorEtcd.Specs.Processes.Host.Member.Standby;
using ActorEtcd.Specs.Processes.Support;
using ActorEtcd.Specs.Support;
using Xunit;
using Xunit.Abstractions;

namespace ActorEtcd.Specs.Processes.Chaos.Disasters;

/// <summary>
/// <c>recover</c> on generated disasters. The result has every acknowledged write that an intact source of the history
/// holds and none of another history, or the command refuses and offers a candidate that gives such a result.
/// It refuses no plain disaster, except for a torn WAL and for old copies of a quorum's directories.
/// Among sources without nonces, a right recommendation will do.
/// </summary>
public sealed class DisasterSpec(ITestOutputHelper output)
{
    private int _refusals;
    private int _plainRefusals;
    private int _tornRefusals;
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
            var disaster = await Disaster.DrawAsync([.. remnants, .. life.Standbys], random, scratch.Path);
            plain += disaster.IsPlain ? 1 : 0;
            await CheckLatestAsync(disaster, Path.Combine(scratch.Path, "latest"));
            if (random.Next(4) == 0 && disaster.Required() is [_, ..] writes)
            {
                var revision = writes.Select(static write => write.Value).Order().ElementAt(random.Next(writes.Length));
                await CheckEarlierAsync(disaster, revision, Path.Combine(scratch.Path, "earlier"));
            }
        }

        var refusals = _refusals;
        output.WriteLine($"{count} disasters, {plain} plain, {refusals} refusals, {_plainRefusals} of plain ones");
        output.WriteLine($"{_tornRefusals} of the plain ones were refused for a torn WAL");
        Remnant[] directories = [.. remnants.Where(static remnant => remnant.Kind == SourceKind.Directory)];
        foreach (var fetched in directories.Where(static remnant => remnant.Eras.Max() <= Era.Production))
        {
            await CheckInstallAsync(fetched, directories);
        }

        var ofProduction = remnants.FindAll(static one => one.Eras.Max() == Era.Production);
        var ofNight = remnants.First(static one => one.Kind == SourceKind.Snapshot);
        var everything = new Disaster([Era.Early, Era.Production], [.. ofProduction, ofNight, .. life.Standbys]);
        await CheckOrdinaryAsync(everything);
        foreach (var sources in new[] { ofProduction.FindAll(IsBackup), [.. everything.Sources] })
        {
            await CheckRollbackAsync(sources, directories, $"--to-revision={life.BeforeMistake.Revision}");
            await CheckRollbackAsync(sources, directories, $"--to-time={life.BeforeMistake.Time.UtcDateTime:O}");
        }

        await CheckCopyAsync(ofProduction.Find(IsBackup)!, directories);
        await CheckNewVolumeAsync(everything with { Sources = [.. ofProduction.Where(IsBackup), .. life.Standbys] });
        var outdated = ofProduction.First(static one => one.Kind == SourceKind.Directory);
        await CheckReplacementAsync(everything with { Sources = [outdated, .. life.Standbys] }, life.PeerUrl);
        await CheckAlarmAsync(life.Alarmed);
        output.WriteLine($"{_earlierStates} earlier states");
        Assert.Equal(before, RecoverTool.Fingerprint(root.Path));
        Assert.NotEqual(0, refusals);
        Assert.NotEqual(0, _earlierStates);

        // The shares depend on the timing of elections, which no seed repeats.
        if (SpecEnvironment.IsLong)
        {
            Assert.InRange(refusals, 1, count * 3 / 4);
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

    [Fact]
    public async Task Recovery_from_what_a_cluster_of_etcd_leaves_chooses_or_recommends_a_right_source()
    {
        var seed = SpecEnvironment.NextSeed();
        output.WriteLine($"seed {seed}");
        using var root = new TempDir();
        var random = new Random(seed);
        await using var cluster = await ThreeNodeCluster.StartAsync(ServerKind.Etcd);
        var members = cluster.Members.OrderBy(_ => random.Next()).ToList();
        ImmutableDictionary<string, long> holds = [];
        await WriteAsync(members[0]);
        var snapshot = new Remnant(await members[0].SaveSnapshotAsync(root.Path), SourceKind.Snapshot, holds);
        await WriteAsync(members[0]);
        await members[0].TerminateAsync();
        var outdated = DirectoryOf(members[0]);
        await WriteAsync(members[1]);
        await Task.WhenAll(members[1].KillAsync(), members[2].KillAsync());
        Remnant[] sources = [snapshot, .. members[1..].Select(DirectoryOf), outdated];
        await CheckOrdinaryAsync(new([Era.Early], sources) { HasNonces = false });

        Remnant DirectoryOf(MemberProcess member) => new(member.Settings.DataDir, SourceKind.Directory, holds);

        async Task WriteAsync(MemberProcess member)
        {
            for (var left = random.Next(1, 10); left > 0; left--)
            {
                var key = $"{Era.Early}/{holds.Count}";
                holds = holds.Add(key, await member.PutAsync(key, key));
            }
        }
    }

    private static bool IsBackup(Remnant remnant) => remnant.Kind == SourceKind.Timeline;

    private static Task<EtcdctlResult> RecoverAsync(Disaster disaster, string directory, params string[] flags)
        => RecoverTool.RunAsync([.. disaster.Flags, "--yes", "-wjson", "--data-dir", directory, .. flags]);

    /// <summary>Damage can take all of a young member's few files. Its directory looks like a wrong path.</summary>
    private static bool RefusesEmptiedSource(Disaster disaster, string directory, EtcdctlResult result)
        => result.ExitCode != 0 && !Path.Exists(directory) && disaster.Sources.Any(source => source.IsDamaged
            && !File.Exists(Path.Combine(source.Path, "member", MetadataFile.FileName))
            && result.Errors.Contains($"{source.Path} is a directory that holds no", StringComparison.Ordinal));

    private static Task<EtcdctlResult> BundleAsync(string folder, IEnumerable<Remnant> sources, params string[] flags)
    {
        InitCommand.Run(["--member=m1=10.0.0.1", "--out", folder], DateTimeOffset.UtcNow);
        var given = sources.Select(static source => $"--from={source.Path}");
        return RecoverTool.RunAsync([.. given, .. flags, "--yes", "--out", folder]);
    }

    private static Task<byte[]> ReadBundleAsync(string folder)
        => File.ReadAllBytesAsync(Directory.GetFiles(folder, "*.bundle", SearchOption.AllDirectories).Single());

    /// <summary>No host loses a write that no source had, although a copy among them has higher revisions.</summary>
    private static async Task CheckInstallAsync(Remnant fetched, Remnant[] hosts)
    {
        using var scratch = new TempDir();
        var folder = Path.Combine(scratch.Path, "cluster");
        var copy = hosts.Single(static host => host.Eras.Contains(Era.Staging));
        (await BundleAsync(folder, [fetched, copy], "--choose", fetched.Path)).Succeeded();
        var seen = fetched.Holds.SetItems(copy.Holds);
        foreach (var host in hosts.Where(host => host == fetched || !host.Holds.Keys.All(seen.ContainsKey)))
        {
            await InstallAsync(folder, host, host == fetched ? "is installed" : "has not seen");
        }
    }

    /// <summary>The hosts have writes that the backup lacks. Only those of its own history are given up.</summary>
    private static async Task CheckRollbackAsync(List<Remnant> sources, Remnant[] hosts, string target)
    {
        using var scratch = new TempDir();
        var folder = Path.Combine(scratch.Path, "cluster");
        var result = await BundleAsync(folder, sources, target);

        // After an election at that very time, the backup cannot tell the revision.
        if (result.ExitCode != 0 && result.All.Contains("is uncertain", StringComparison.Ordinal))
        {
            return;
        }

        result.Succeeded();
        foreach (var host in hosts)
        {
            await InstallAsync(folder, host, host.Eras.Max() <= Era.Production ? "is installed" : "has not seen");
        }
    }

    /// <summary>A declared copy is not recommended for its higher revision, and replaces no host's data.</summary>
    private static async Task CheckCopyAsync(Remnant backup, Remnant[] hosts)
    {
        using var scratch = new TempDir();
        var folder = Path.Combine(scratch.Path, "cluster");
        var copy = hosts.Single(static host => host.Eras.Contains(Era.Rehearsal));
        (await BundleAsync(folder, [backup], "--copy")).Succeeded();
        foreach (var host in hosts.Where(static host => host.Eras.Max() == Era.Production))
        {
            var report = (await RecoverTool.RunAsync("--from", copy.Path, "--from", host.Path, "-wjson")).Report();
            Assert.Equal(host.Path, report.GetProperty("recommended").GetString());
            await InstallAsync(folder, host, "that of a copy");
        }
    }

    /// <summary>An address of the old cluster declares a replacement, even if its standby is chosen.</summary>
    private static async Task CheckReplacementAsync(Disaster disaster, string peerUrl)
    {
        using var scratch = new TempDir();
        string[] flags = [$"--initial-cluster=default={peerUrl}", $"--initial-advertise-peer-urls={peerUrl}"];
        (await RecoverAsync(disaster, scratch.Path, flags)).Succeeded();
        var origin = Restored.Read(new ImportPaths(scratch.Path, null)).Applier.Members.Origin;
        Assert.False(origin?.IsCopy);
    }

    /// <summary>Root owns a new volume. A change of account affects the whole process, so this starts one.</summary>
    private static async Task CheckNewVolumeAsync(Disaster disaster)
    {
        using var scratch = new TempDir();
        var (folder, data) = (Path.Combine(scratch.Path, "cluster"), Path.Combine(scratch.Path, "volume"));
        (await BundleAsync(folder, disaster.Sources)).Succeeded();
        if (OperatingSystem.IsLinux())
        {
            File.SetUnixFileMode(scratch.Path, File.GetUnixFileMode(scratch.Path) | UnixFileMode.OtherExecute);
            Directory.CreateDirectory($"{data}/lost+found", UnixFileMode.UserRead | UnixFileMode.UserExecute);
        }

        // Another account may be unable to load the assemblies of a JIT build.
        var user = SpecEnvironment.ActorEtcdBinary is null ? "" : "daemon";
        await using var install = new ChildProcess(
            ActorEtcdProcess.Executable(),
            ["recover", "install", $"--user={user}", $"--data-dir={data}", $"--config-dir={data}.etc"]);
        await install.Input.BaseStream.WriteAsync(await ReadBundleAsync(folder));
        Assert.True(await install.ExitCodeAsync() == 0, install.Log);
        Assert.Null(disaster.FaultOf(data));
    }

    private static async Task InstallAsync(string folder, Remnant host, string expected)
    {
        var data = $"{folder}.{Path.GetFileName(host.Path)}";
        await DirectoryCopy.MakeAsync(host.Path, data);
        var result = await RecoverTool.RunAsync(
            await ReadBundleAsync(folder), "install", "--user=", $"--data-dir={data}", $"--config-dir={data}.etc");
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

    /// <summary>All that one disaster leaves, and every two of those sources, or in a long run every subset.</summary>
    private async Task CheckOrdinaryAsync(Disaster all)
    {
        for (var mask = 1; mask < 1 << all.Sources.Length; mask++)
        {
            var disaster = all with { Sources = [.. all.Sources.Where((_, at) => (mask & (1 << at)) != 0)] };
            if (SpecEnvironment.IsLong || disaster.Sources.Length == 2 || disaster.Sources.Length == all.Sources.Length)
            {
                using var scratch = new TempDir();
                await CheckLatestAsync(disaster, Path.Combine(scratch.Path, "latest"));
            }
        }
    }

    /// <returns>The plan, unless it needed a choice.</returns>
    private async Task<string?> CheckLatestAsync(Disaster disaster, string directory)
    {
        var result = await RecoverAsync(disaster, directory);
        if (RefusesEmptiedSource(disaster, directory, result))
        {
            _refusals++;
            return null;
        }

        var report = result.Report();
        if (result.ExitCode == 0)
        {
            var fault = disaster.FaultOf(directory);
            Assert.True(fault is null, $"{disaster}: {fault}\n{result.Errors}");
            return result.Errors;
        }

        _refusals++;
        _plainRefusals += disaster.IsPlain ? 1 : 0;
        Assert.False(Path.Exists(directory) || report.TryGetProperty("chosen", out _), result.Errors);
        var reason = report.GetProperty("reason").ToString();
        var isTorn = reason.Contains("torn write", StringComparison.Ordinal);
        _tornRefusals += disaster.IsPlain && isTorn ? 1 : 0;
        var isInDoubt = isTorn
            || (disaster.HasOutdatedQuorum && reason.Contains("without a quorum's", StringComparison.Ordinal));
        if (!disaster.HasNonces && report.TryGetProperty("recommended", out var recommended))
        {
            (await RecoverAsync(disaster, directory, $"--choose={recommended}")).Succeeded();
            Assert.Null(disaster.FaultOf(directory));
            return null;
        }

        // A directory whose commit index lags may not be clearly ahead of a snapshot.
        isInDoubt |= !disaster.HasNonces && disaster.Sources.Any(static one => one.Kind == SourceKind.Snapshot);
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
        if (!RefusesEmptiedSource(disaster, directory, result)
            && result.Report().TryGetProperty("sourceRevision", out var reached))
        {
            _earlierStates++;
            var fault = reached.GetInt64() == revision ? disaster.FaultOf(directory, revision) : $"it is at {reached}";
            Assert.True(fault is null, $"{disaster} to revision {revision}: {fault}\n{result.Errors}");
        }
    }
}
