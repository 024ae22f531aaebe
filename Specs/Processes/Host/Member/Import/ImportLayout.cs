using ActorEtcd.Persistence.Import;
using ActorEtcd.Specs.Support;
using Xunit;

namespace ActorEtcd.Specs.Processes.Host.Member.Import;

/// <summary>The ways in which operators lay out a member's directories.</summary>
internal sealed class ImportLayout : IDisposable
{
    private const string OtherDevice = "/dev/shm";

    private readonly TempDir _dir = new();
    private readonly string _volume;

    public ImportLayout(string kind = "default")
    {
        _volume = Path.Combine(Directory.Exists(OtherDevice) ? OtherDevice : _dir.Path, $"actor-etcd-{Guid.NewGuid():n}");
        var data = Path.Combine(_dir.Path, "default");
        Paths = new ImportPaths(data, kind switch
        {
            "wal inside" => Path.Combine(data, "logs", "wal"),
            "wal outside" or "wal on a volume" => Path.Combine(_dir.Path, "wal"),
            "wal is the data directory" => data,
            _ => null,
        });
        var link = kind switch { "data on a volume" => data, "member on a volume" => Paths.Member, "wal on a volume" => Paths.Wal, _ => null };
        if (link is not null)
        {
            // Like a mount point, it allows no rename to its parent.
            Directory.CreateDirectory(Path.Combine(_volume, "lost+found"));
            File.WriteAllText(Path.Combine(_volume, ".keep"), "stray");
            Directory.CreateDirectory(Path.GetDirectoryName(link)!);
            Directory.CreateSymbolicLink(link, _volume);
        }
    }

    public static TheoryData<string> Kinds =>
        ["default", "wal inside", "wal outside", "wal is the data directory", "data on a volume", "member on a volume", "wal on a volume"];

    public string Root => _dir.Path;

    public ImportPaths Paths { get; }

    /// <summary>Fails the given step. A crash fails all later steps too, so that nothing is cleaned up.</summary>
    public static Action FailAt(int step, bool isCrash) => () =>
    {
        if (--step == 0 || (isCrash && step < 0))
        {
            throw new IOException("injected");
        }
    };

    public MemberSettings For(MemberSettings member) => member with { DataDir = Paths.Data, ExtraArguments = ["--wal-dir", Paths.Wal] };

    /// <summary>Copies a data directory that has the default layout.</summary>
    public ImportLayout Holding(string dataDirectory)
    {
        var source = new ImportPaths(dataDirectory, null);
        (string, string)[] parts = [(source.Member, Paths.Member), (source.Snap, Paths.Snap), (source.Segments, Paths.Segments), (source.Wal, Paths.Wal)];
        foreach (var (from, to) in parts)
        {
            foreach (var file in ImportPaths.FilesIn(from))
            {
                File.Copy(file, Path.Combine(Directory.CreateDirectory(to).FullName, Path.GetFileName(file)));
            }
        }

        return this;
    }

    /// <summary>Drops most of the preallocated space, so that the directory is cheap to copy.</summary>
    public static void Shrink(string dataDirectory)
    {
        Array.ForEach(Directory.GetFiles(dataDirectory, "*.tmp", SearchOption.AllDirectories), File.Delete);
        var wal = new ImportPaths(dataDirectory, null).WalFiles.Last();
        var bytes = File.ReadAllBytes(wal);
        File.WriteAllBytes(wal, bytes.AsSpan(0, (bytes.AsSpan().LastIndexOfAnyExcept((byte)0) + 1024) & -512));
    }

    /// <summary>Every file with its checksum.</summary>
    public string[] Contents() =>
    [
        .. Directory.EnumerateFiles(Root, "*", SearchOption.AllDirectories)
            .Select(static file => $"{file} {Crc32C.Compute(File.ReadAllBytes(file))}")
            .Order(StringComparer.Ordinal),
    ];

    public void Dispose()
    {
        _dir.Dispose();
        if (Directory.Exists(_volume))
        {
            Directory.Delete(_volume, recursive: true);
        }
    }
}
