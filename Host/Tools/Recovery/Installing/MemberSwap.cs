using ActorEtcd.Persistence.Files;
using ActorEtcd.Persistence.Import;

namespace ActorEtcd.Host.Tools.Recovery.Installing;

/// <summary>
/// Exchanges a member's directory for a staged one by renaming. A separate WAL and a directory behind a symbolic link
/// may be on volumes of their own, so their files are staged and kept there.
/// </summary>
internal sealed class MemberSwap
{
    private const string Staging = "recovering";

    private readonly ImportPaths _paths;
    private readonly Action? _beforeStep;
    private readonly List<Link> _links = [];

    public MemberSwap(ImportPaths paths, Action? beforeStep)
    {
        (_paths, _beforeStep) = (paths, beforeStep);
        var data = Path.Combine(paths.Data, Staging);
        Staged = new ImportPaths(data, HasSeparateWal
            ? Path.Combine(paths.Wal, $"{Staging}-wal")
            : Path.Combine(data, Path.GetRelativePath(paths.Data, paths.Wal)));
        string[] parts = [paths.Wal, paths.Snap, paths.Segments];
        foreach (var part in parts.Where(part => Path.GetDirectoryName(part) == paths.Member))
        {
            // After an interruption, only the staged member may still have the link.
            var name = Path.GetFileName(part);
            if (TargetOf(Path.Exists(part) ? part : Path.Combine(Staged.Member, name)) is { } target)
            {
                var isStaged = Path.GetFileName(target) == $"{Staging}-{name}";
                _links.Add(new(name, isStaged ? Path.GetDirectoryName(target)! : target));
            }
        }
    }

    /// <summary>Where the new member is created.</summary>
    public ImportPaths Staged { get; }

    /// <summary>The directories that get a subdirectory for what is replaced.</summary>
    public string[] Volumes => [_paths.Data, _paths.Wal, .. _links.Select(static link => link.Target)];

    /// <summary>The one of them that receives the segments.</summary>
    public string SegmentVolume
        => _links.Find(link => link.Name == Path.GetFileName(_paths.Segments))?.Target ?? _paths.Data;

    /// <summary>What an interrupted install has left there, and <see cref="Prepare"/> frees.</summary>
    public long StagedSegmentBytes => ImportPaths.FilesIn(Staged.Segments).Sum(static one => new FileInfo(one).Length);

    private bool HasSeparateWal
        => !_paths.Wal.StartsWith(_paths.Member + Path.DirectorySeparatorChar, StringComparison.Ordinal);

    /// <summary>Null unless the path is a symbolic link.</summary>
    public static string? TargetOf(string path) => new FileInfo(path).LinkTarget is null ? null : RealPath(path);

    /// <summary>Empties the staging directories. No member has served what is left there.</summary>
    public void Prepare()
    {
        DeleteStaging();
        _links.ForEach(link => Point(Staged.Member, link, link.Staged));
    }

    /// <param name="kept">The name of the subdirectories for what is replaced.</param>
    public void Run(string kept)
    {
        var former = new ImportPaths(Path.Combine(_paths.Data, kept), walDirectory: null);
        Move([_paths.Member], former.Data);
        _links.ForEach(link => Point(former.Member, link, Path.Combine(link.Target, kept)));
        if (HasSeparateWal)
        {
            Move([.. _paths.WalFiles], Path.Combine(_paths.Wal, kept));
        }

        _links.ForEach(link => Move(ImportPaths.FilesIn(link.Target), Path.Combine(link.Target, kept)));
        foreach (var link in _links)
        {
            Move(ImportPaths.FilesIn(link.Staged), link.Target);
            Point(Staged.Member, link, link.Target);
        }

        if (HasSeparateWal)
        {
            Move([.. Staged.WalFiles], _paths.Wal);
        }

        Move([Staged.Member], _paths.Data);
        DeleteStaging();
    }

    // A relative link starts at its real parent, which ResolveLinkTarget ignores.
    private static string RealPath(string path)
    {
        var parent = Path.GetDirectoryName(path) is { } above ? RealPath(above) : null;
        return parent is null ? path
            : new FileInfo(path).LinkTarget is { } next ? RealPath(DurableFiles.FullPath(Path.Combine(parent, next)))
            : Path.Combine(parent, Path.GetFileName(path));
    }

    private static void Point(string member, Link link, string target)
    {
        DurableFiles.CreateDirectory(member);
        DurableFiles.CreateDirectory(target);
        var path = Path.Combine(member, link.Name);
        Directory.CreateSymbolicLink(path + DurableFiles.TemporaryExtension, target);
        DurableFiles.Rename(path + DurableFiles.TemporaryExtension, path);
    }

    // This removes links without following them.
    private void DeleteStaging()
    {
        string[] directories = [Staged.Data, Staged.Wal, .. _links.Select(static link => link.Staged)];
        foreach (var directory in directories.Where(Directory.Exists))
        {
            Directory.Delete(directory, recursive: true);
        }
    }

    private void Move(string[] entries, string directory)
    {
        foreach (var entry in entries)
        {
            _beforeStep?.Invoke();
            DurableFiles.CreateDirectory(directory);
            DurableFiles.Rename(entry, Path.Combine(directory, Path.GetFileName(entry)));
        }
    }

    private sealed record Link(string Name, string Target)
    {
        public string Staged => Path.Combine(Target, $"{Staging}-{Name}");
    }
}
