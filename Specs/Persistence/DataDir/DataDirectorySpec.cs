using ActorEtcd.Persistence.DataDir;
using ActorEtcd.Persistence.Files;
using ActorEtcd.Specs.Persistence.Support;
using Xunit;

namespace ActorEtcd.Specs.Persistence.DataDir;

public sealed class DataDirectorySpec : IDisposable
{
    private static readonly DataDirMetadata Metadata = new(0xCDF818194E3A8C32, 0x8E9E05C52164694D, "infra0") { DirectoryId = 7 };

    private readonly TemporaryDirectory _temporary = new();

    private string Root => Path.Combine(_temporary.Path, "a", "default.etcd");

    public void Dispose() => _temporary.Dispose();

    [Fact]
    public void New_directory_is_made_for_the_owner_alone_with_member_inside()
    {
        using var directory = StoredFiles.OpenDirectory(Root);
        Assert.Null(directory.Metadata);
        Assert.True(Directory.Exists(Path.Combine(Root, "member")));
        Assert.Equal(Path.Combine(Root, "member", "wal"), directory.WalPath);
        if (!OperatingSystem.IsWindows())
        {
            const UnixFileMode OwnerOnly = UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute;
            Assert.Equal(OwnerOnly, File.GetUnixFileMode(Root));
            Assert.Equal(OwnerOnly, File.GetUnixFileMode(directory.SnapPath));
        }
    }

    [Fact]
    public void Metadata_survives_a_restart()
    {
        Initialize();
        using var directory = StoredFiles.OpenDirectory(Root);
        Assert.Equal(Metadata, directory.Metadata);
    }

    [Fact]
    public void Second_owner_is_refused_until_the_first_is_gone()
    {
        using (StoredFiles.OpenDirectory(Root))
        {
            Assert.Throws<DirectoryLockedException>(() => StoredFiles.OpenDirectory(Root));
        }

        StoredFiles.OpenDirectory(Root).Dispose();
    }

    [Fact]
    public void Log_directory_elsewhere_is_respected()
    {
        var wal = Path.Combine(_temporary.Path, "wal");
        using var directory = StoredFiles.OpenDirectory(Root, wal);
        Assert.Equal(wal, directory.WalPath);
    }

    [Fact]
    public void Directory_made_by_etcd_is_refused_untouched()
    {
        Directory.CreateDirectory(Path.Combine(Root, "member", "snap"));
        File.WriteAllText(Path.Combine(Root, "member", "snap", "db"), "bbolt");
        var e = Assert.Throws<DataDirForeignException>(() => StoredFiles.OpenDirectory(Root));
        Assert.Contains("created by etcd", e.Message, StringComparison.Ordinal);
        Assert.Single(Directory.GetFileSystemEntries(Path.Combine(Root, "member")));
    }

    [Fact]
    public void Any_changed_byte_of_the_metadata_is_noticed()
    {
        Initialize();
        var path = Path.Combine(Root, "member", "metadata.json");
        var good = File.ReadAllBytes(path);
        for (var at = 0; at < good.Length; at++)
        {
            var bad = (byte[])good.Clone();
            bad[at] ^= 1;
            File.WriteAllBytes(path, bad);
            Assert.Throws<DataDirCorruptedException>(() => StoredFiles.OpenDirectory(Root));
            File.WriteAllBytes(path, good[..at]);
            Assert.Throws<DataDirCorruptedException>(() => StoredFiles.OpenDirectory(Root));
        }

        File.WriteAllBytes(path, good);
        StoredFiles.OpenDirectory(Root).Dispose();
    }

    private void Initialize()
    {
        using var directory = StoredFiles.OpenDirectory(Root);
        directory.Initialize(Metadata);
    }
}
