using ActorEtcd.Host.Tools.Recovery.Planning;
using ActorEtcd.Persistence.Import;
using ActorEtcd.Specs.Host.Member.Import;
using ActorEtcd.Specs.Host.Tools.Recovery;
using ActorEtcd.Specs.Processes.Host.Cluster;
using ActorEtcd.Specs.Support;

namespace ActorEtcd.Specs.Processes.Chaos.Disasters;

/// <summary>The history that an operator wants back, what is left, and what a right result is.</summary>
internal sealed record Disaster(Era[] History, Remnant[] Sources)
{
    private static readonly Era[][] Histories =
    [
        [Era.Early, Era.Production],
        [Era.Early, Era.Production],
        [Era.Early, Era.Reverted],
        [Era.Early, Era.Production, Era.Recovered],
    ];

    /// <summary>Without them, a restored copy would leave the same sources.</summary>
    public bool HasNonces { get; init; } = true;

    public IEnumerable<string> Flags => Sources.Select(static source => $"--from={source.Path}");

    /// <summary>
    /// Whether one cluster and its replacement wrote all sources, and none is damaged. A standby must be of the era of
    /// the latest other source: a compaction or a recovery between the two leaves no revision to compare.
    /// </summary>
    public bool IsPlain => Sources.All(source => !source.IsDamaged && source.Eras.All(History.Contains))
        && Sources.GroupBy(static one => one.IsStandby, static one => one.Eras.Max())
            .DistinctBy(static eras => eras.Max()).Count() == 1;

    /// <summary>
    /// Whether the directories of a quorum are given, one of them from before a restart of the whole cluster that
    /// another source has seen. Disk images that ran instead of the stopped members would leave the same sources.
    /// </summary>
    public bool HasOutdatedQuorum
    {
        get
        {
            var original = Sources.Where(static one => !one.Eras.Contains(Era.Recovered)).ToList();
            var directories = original.FindAll(static one => one is { Kind: SourceKind.Directory, IsStandby: false });
            return directories.DistinctBy(static one => one.Path.Split('-')[^1]).Count() > 1
                && directories.Exists(old => original.Exists(one => one.Eras.Max() > old.Eras.Max()));
        }
    }

    public static async Task<Disaster> DrawAsync(List<Remnant> remnants, Random random, string scratch)
    {
        var history = Histories[random.Next(Histories.Length)];
        List<Remnant> sources = [];
        var standbys = remnants.FindAll(one => one.IsStandby && IsOwn(one) && random.Next(4) == 0);
        while (sources.Count == 0)
        {
            Add(random.Next(4), one => one.Kind == SourceKind.Directory && IsOwn(one));
            Add(random.Next(3) > 0 ? 1 : 0, one => one.Kind == SourceKind.Timeline && (IsOwn(one) || IsLate(one)));
            Add(random.Next(5) == 0 ? 1 : 0, one => one.Kind == SourceKind.Snapshot && IsOwn(one));
        }

        // A wrong directory can be noticed only beside a right one from after the fork.
        var addsWrong = random.Next(6) == 0 && sources.Any(one => one.Kind == SourceKind.Directory && IsLate(one));
        Add(addsWrong ? 1 : 0, one => one.Kind == SourceKind.Directory && !IsOwn(one));
        sources.AddRange(standbys);

        // The members' timing and random ids decide which files exist, so no seed repeats the damage, as CI requires.
        var victim = random.Next(sources.Count);
        if (SpecEnvironment.IsLong && random.Next(3) == 0 && sources[victim].Kind != SourceKind.Snapshot)
        {
            sources[victim] = await DamageAsync(sources[victim], random, scratch);
        }

        // Production has been declared as replaced, so whoever names its replacement wants that one's writes too.
        var isReplaced = history[^1] == Era.Production && sources.Any(static one => one.Eras.Contains(Era.Recovered));
        Era[] wanted = isReplaced ? [.. history, Era.Recovered] : history;
        return new Disaster(wanted, [.. sources.OrderBy(_ => random.Next())]);

        bool IsOwn(Remnant remnant) => remnant.Eras.All(history.Contains);

        bool IsLate(Remnant remnant) => remnant.Eras.Contains(history[^1]);

        void Add(int count, Func<Remnant, bool> fits) => sources.AddRange(
            remnants.Where(one => !one.IsStandby && fits(one)).OrderBy(_ => random.Next()).Take(count));
    }

    /// <summary>The writes of the history that an intact source of it holds.</summary>
    public KeyValuePair<string, long>[] Required() =>
    [
        .. Sources.Where(source => !source.IsDamaged && !IsForeignDirectory(source))
            .SelectMany(static source => source.Holds).Where(write => IsOwn(write.Key)).Distinct(),
    ];

    /// <summary>What is wrong with a recovered directory; null if nothing is.</summary>
    public string? FaultOf(string directory, long toRevision = long.MaxValue)
    {
        var (keys, view) = RecoverTool.Read(directory);
        keys = [.. keys, .. Restored.Read(new ImportPaths(directory, null)).Applier.Auth.Roles.Keys];
        var wanted = Required().Where(write => write.Value <= toRevision).Select(static write => write.Key);
        return wanted.Except(keys).FirstOrDefault() is { } lost ? $"{lost} is lost"
            : keys.FirstOrDefault(key => !IsOwn(key)) is { } foreign ? $"{foreign} is of another history"
            : Intact().Any(write => write.Value >= view.CompactRevision) ? $"revision {view.Revision} can repeat"
            : null;
    }

    public override string ToString() => $"{History[^1]} from {string.Join(' ', Flags)}";

    private static async Task<Remnant> DamageAsync(Remnant remnant, Random random, string scratch)
    {
        var copy = Path.Combine(scratch, $"damaged.{Path.GetFileName(remnant.Path)}");
        await DirectoryCopy.MakeAsync(remnant.Path, copy);
        string[] files = [.. Directory.GetFiles(copy, "*", SearchOption.AllDirectories).Order(StringComparer.Ordinal)];
        foreach (var file in random.GetItems(files, random.Next(1, 4)).Distinct())
        {
            var bytes = await File.ReadAllBytesAsync(file);
            var (kind, share) = (random.Next(3), random.NextDouble());
            var at = (int)(share * Array.FindLastIndex(bytes, static value => value != 0));
            File.Delete(file);
            if (kind > 0 && bytes.Length > 0)
            {
                bytes[at] ^= 1;
                await File.WriteAllBytesAsync(file, kind == 1 ? bytes : bytes[..at]);
            }
        }

        return remnant with { Path = copy, IsDamaged = true };
    }

    private bool IsOwn(string key) => History.Contains(Remnant.EraOf(key));

    // It has the writes from before its fork only together with its own, which no right result has.
    private bool IsForeignDirectory(Remnant source)
        => source.Kind == SourceKind.Directory && !source.Holds.Keys.All(IsOwn);

    private IEnumerable<KeyValuePair<string, long>> Intact()
        => Sources.Where(static source => !source.IsDamaged).SelectMany(static source => source.Holds);
}
