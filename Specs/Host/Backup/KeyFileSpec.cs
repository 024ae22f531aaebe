using ActorEtcd.Host.Backup.Format;
using ActorEtcd.Specs.Support;
using Xunit;

namespace ActorEtcd.Specs.Host.Backup;

/// <summary>A key file that changes under running members.</summary>
public sealed class KeyFileSpec : IDisposable
{
    private const string Half = "0123456789abcdef0123456789abcdef";
    private const string Whole = Half + Half;

    private readonly TempDir _dir = new();
    private readonly BackupRig _rig;

    public KeyFileSpec()
    {
        File.WriteAllText(KeyPath, Whole);
        _rig = new BackupRig { Key = BackupKey.Load(KeyPath) }.Start(3);
    }

    private string KeyPath => Path.Combine(_dir.Path, "key");

    [Theory]
    [InlineData("", "put the archive's key back")]
    [InlineData("0123", "put the archive's key back")]
    [InlineData(Half, "another encryption")]
    public async Task File_without_the_key_makes_nothing_restorable_until_it_is_back(string content, string warning)
    {
        await RunWithAsync(Whole);
        await RunWithAsync(content);
        _rig.Elect(1);
        await RunWithAsync(content);
        Assert.All(_rig.Members, static member => Assert.Equal(0, member.Status.Revision));
        Assert.True(_rig.Leader.Status.Age > TimeSpan.Zero);
        Assert.True(_rig.Members[0].HasLogged(warning));

        await RunWithAsync(Whole + "\n");
        Assert.Equal(_rig.Leader.Position.Revision, _rig.Leader.Status.Revision);
        Assert.Empty((await _rig.AssertRestorableAsync()).Problems);
    }

    [Fact]
    public async Task New_key_is_used_once_the_old_archive_is_moved_away()
    {
        await RunWithAsync(Whole);
        await RunWithAsync(Half);
        _rig.Target.Objects.Clear();
        await RunWithAsync(Half);

        using var archive = new BackupArchive(_rig.Target, BackupKey.Load(KeyPath));
        var (store, _) = await Replay.NewestAsync(archive, Assert.Single(await Replay.TimelinesAsync(archive)));
        var revision = _rig.Leader.Position.Revision;
        Assert.Equal((revision, revision), (store.Store.Revision, _rig.Leader.Status.Revision));
    }

    public void Dispose() => _dir.Dispose();

    private async Task RunWithAsync(string content)
    {
        await File.WriteAllTextAsync(KeyPath, content);
        await _rig.RunAsync(28, puts: 1);
        await _rig.RunAsync();
    }
}
