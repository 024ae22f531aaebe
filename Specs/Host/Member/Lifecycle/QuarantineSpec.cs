using ActorEtcd.Host.Member.Lifecycle;
using ActorEtcd.Persistence.DataDir;
using ActorEtcd.Persistence.Files;
using ActorEtcd.Specs.Support;
using Xunit;

namespace ActorEtcd.Specs.Host.Member.Lifecycle;

public sealed class QuarantineSpec : IDisposable
{
    private readonly TempDir _dir = new();

    /// <summary>On another file system, as behind a mount point.</summary>
    private readonly DirectoryInfo _volume = new($"/dev/shm/actor-etcd-specs-{Guid.NewGuid():n}");

    public void Dispose()
    {
        _dir.Dispose();
        if (Directory.Exists(_volume.FullName))
        {
            _volume.Delete(recursive: true);
        }
    }

    [LinuxTheory("/dev/shm")]
    [InlineData("data", null)]
    [InlineData("data/member/wal", null)]
    [InlineData("wal", "wal")]
    public void Directory_linked_to_another_volume_stays_in_place_and_keeps_its_files(string linked, string? wal)
    {
        _volume.Create();
        string link = Path.Combine(_dir.Path, linked);
        Directory.CreateDirectory(Path.GetDirectoryName(link)!);
        Directory.CreateSymbolicLink(link, _volume.FullName);
        using var data = DataDirectory.Lock(DiskFileSystem.Instance, Path.Combine(_dir.Path, "data"), wal is null ? null : link);
        MemberStart start = StartActions.Apply(data, ExampleCluster.New, StartDecider.Decide(ExampleCluster.New, DirectoryInspector.Inspect(data), []));
        File.WriteAllText(Path.Combine(data.WalPath, "._stray"), "kept");
        for (int round = 1; round <= 2; round++)
        {
            MemoryMember.Write(start, records: 1);
            start = StartActions.Apply(data, ExampleCluster.New, new StartDecision.Recover(start.Self, start.Known, "corrupt"));
            Assert.Empty(DataFiles.Wal(data));
            Assert.Equal(round, _volume.GetFiles("*.wal", SearchOption.AllDirectories).Length);
        }

        Assert.Equal(_volume.FullName, new DirectoryInfo(link).LinkTarget);
        Assert.True(File.Exists(Path.Combine(data.WalPath, "._stray")));
        Assert.Equal(DirectoryCondition.Intact, DirectoryInspector.Inspect(data).Condition);
    }

    /// <summary>Left behind, they would be offered for renaming after etcd's next start, and mix two logs.</summary>
    [Fact]
    public void Files_that_etcd_renamed_are_quarantined_with_the_rest()
    {
        using var data = DataDirectory.Lock(DiskFileSystem.Instance, Path.Combine(_dir.Path, "data"), null);
        MemberStart start = StartActions.Apply(data, ExampleCluster.New, StartDecider.Decide(ExampleCluster.New, DirectoryInspector.Inspect(data), []));
        MemoryMember.Write(start, records: 1);
        string wal = Assert.Single(DataFiles.Wal(data));
        string[] renamed = [wal + ".broken", Path.Combine(data.SnapPath, "raft-c1c21923e06b08da@000000000000005e-08df63522e479948.snap.broken")];
        File.Move(wal, renamed[0]);
        File.WriteAllBytes(wal, []);
        File.WriteAllBytes(renamed[1], [1]);
        Assert.Equal(renamed.Order(), EtcdRepairs.FilesIn(data).Order());

        StartActions.Apply(data, ExampleCluster.New, new StartDecision.Recover(start.Self, start.Known, "corrupt"));

        Assert.Equal(
            renamed.Select(file => Path.Combine(data.PathOf("damaged-1"), Path.GetRelativePath(data.MemberPath, file))).Order(),
            Directory.GetFiles(data.MemberPath, "*.broken", SearchOption.AllDirectories).Order());
    }
}
