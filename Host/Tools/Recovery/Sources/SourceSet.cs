using ActorEtcd.Host.Backup.Format;
using ActorEtcd.Host.Backup.Reading;
using ActorEtcd.Host.Client.EtcdClient;
using ActorEtcd.Host.Client.Text;
using ActorEtcd.Host.Tools.Recovery.Planning;
using ActorEtcd.Host.Tools.Restore;
using ActorEtcd.Persistence.Bbolt;
using ActorEtcd.Persistence.EtcdData;
using ActorEtcd.Persistence.Salvage;

namespace ActorEtcd.Host.Tools.Recovery.Sources;

/// <summary>Opens what <c>--from</c> names. No member can start on its directories until it is disposed.</summary>
internal sealed class SourceSet(RestoreTarget target, RestoreProgress progress) : IDisposable
{
    private readonly List<RecoverySource> _sources = [];
    private readonly List<SourceFacts> _unreadable = [];
    private readonly List<IDisposable?> _held = [];
    private readonly HashSet<string> _warnings = [];

    public string? KeyFile { get; init; }

    /// <summary>The state before a cold start is a source only if it is chosen.</summary>
    public string? Choice { get; init; }

    /// <summary>The WAL directory of the only data directory.</summary>
    public string? WalDirectory { get; init; }

    /// <summary>Whether a revision or a time is wanted, so that the operator gives up everything after it.</summary>
    public bool IsForEarlierState => target != RestoreTarget.Latest;

    public SourceFacts[] Facts => Divergence.Mark([.. _sources.Select(static source => source.Facts), .. _unreadable]);

    public IEnumerable<DirectorySource> Directories => _sources.OfType<DirectorySource>();

    public IEnumerable<EtcdSource> EtcdDirectories => _sources.OfType<EtcdSource>();

    public RecoverySource this[string name] => _sources.Single(source => source.Facts.Name == name);

    public async Task AddAsync(string given, CancellationToken cancellation)
    {
        if (IsBackup(given))
        {
            await AddBackupAsync(given, cancellation);
            return;
        }

        var name = Path.TrimEndingDirectorySeparator(given);
        if (Facts.Any(source => source.Name == name))
        {
            return;
        }

        progress.Say($"reading {name}");
        var ofEtcd = SalvageSource.FindEtcd(name, WalDirectory);
        if ((ofEtcd ?? SalvageSource.Find(name, WalDirectory)) is not { } files)
        {
            AddSnapshot(name);
            return;
        }

        if (WalDirectory is not null && Facts.Any(static source => source.Kind == SourceKind.Directory))
        {
            throw CtlException.BadArguments(
                "--source-wal-dir fits only one data directory; copy each WAL to member/wal in its directory instead");
        }

        if (ofEtcd is not null)
        {
            _held.Add(EtcdMemberDirectory.LockDatabase(Path.GetDirectoryName(files.Member)!));
            _sources.Add(new EtcdSource(name, files, WarnOnce));
            return;
        }

        _held.Add(files.Lock());
        _sources.Add(new DirectorySource(name, files, target, WarnOnce));
    }

    /// <summary>The name of the source that a path or the beginning of a timeline's id means.</summary>
    public string Resolve(string choice)
    {
        string[] names = [.. Facts.Where(Fits).Select(static source => source.Name)];
        return names.Contains(choice) ? choice
            : names is [var only] ? only
            : throw CtlException.BadArguments($"--choose {GoText.Quote(choice)} fits {names.Length} sources; give one "
                + $"of {string.Join(", ", Facts.Select(static source => GoText.Quote(source.Name)))}");

        bool Fits(SourceFacts source) => source.Kind == SourceKind.Timeline
            ? source.Name.StartsWith(choice, StringComparison.OrdinalIgnoreCase)
            : Path.GetRelativePath(source.Name, choice) == ".";
    }

    public void Dispose() => _held.ForEach(static held => held?.Dispose());

    // As in --backup-url, a plain path will do.
    private static bool IsBackup(string given) => given.Contains("://", StringComparison.Ordinal)
        || (Directory.Exists(given)
            && !Path.Exists(Path.Combine(given, "member"))
            && Directory.GetDirectories(given).Any(static inner => Directory.Exists(Path.Combine(inner, "runs"))));

    private void AddSnapshot(string path)
    {
        try
        {
            _sources.Add(new SnapshotSource(path, target));
        }
        catch (BboltCorruptedException corrupt)
        {
            _unreadable.Add(new(path, SourceKind.Snapshot) { Unusable = corrupt.Message, HasLostEnd = true });
        }
    }

    private async Task AddBackupAsync(string url, CancellationToken cancellation)
    {
        var archive = BackupArchive.Open(url, KeyFile);
        _held.Add(archive);
        progress.Say($"reading {url}");
        var catalog = await BackupCatalog.ReadAsync(archive, cancellation);
        if (!catalog.Problems.IsEmpty)
        {
            var problems = $"a part of the backup is unreadable: {string.Join("; ", catalog.Problems)}";
            _unreadable.Add(new(url, SourceKind.Timeline) { Unusable = problems, HasLostEnd = true });
        }
        else if (catalog.Timelines.IsEmpty)
        {
            throw new CtlException(
                CtlExit.Error, $"there is no backup at {url}; mount its volume, correct the URL, or leave it out");
        }

        BackupTimeline[] kept = catalog.ColdStartNamed(Choice) is { } start ? [start.TimelineBefore()] : [];
        foreach (var timeline in catalog.Timelines.Concat(kept))
        {
            // A replica of a backup has the same ids.
            var name = Facts.Any(source => source.Name == timeline.Id) ? $"{timeline.Id}@{url}" : timeline.Id;
            _sources.Add(new TimelineSource(name, url, archive, timeline, progress));
        }
    }

    private void WarnOnce(string text)
    {
        if (_warnings.Add(text))
        {
            progress.Warn(text);
        }
    }
}
