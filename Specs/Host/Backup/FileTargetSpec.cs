using ActorEtcd.Host.Backup.Format;
using ActorEtcd.Host.Backup.Targets;
using ActorEtcd.Specs.Support;
using Xunit;

namespace ActorEtcd.Specs.Host.Backup;

public sealed class FileTargetSpec : IDisposable
{
    private readonly TempDir _dir = new();

    /// <summary>What every target must do.</summary>
    internal static async Task AssertContractAsync(IBackupTarget target)
    {
        Assert.Empty(await target.ListAsync("", default));
        Assert.Null(await target.GetAsync("a/b/one", default));
        Assert.False(await target.ExistsAsync("a/b/one", default));
        await target.PutAsync("a/b/one", [1, 2, 3], default);
        await target.PutAsync("a/b/one", [1, 2, 3], default);
        await target.PutAsync("a/two", [4], default);

        Assert.Equal([1, 2, 3], await target.GetAsync("a/b/one", default));
        Assert.True(await target.ExistsAsync("a/b/one", default));
        Assert.Equal(["a/"], (await target.ListAsync("", default)).Keys);
        Assert.Equal(["b/=0", "two=1"], (await target.ListAsync("a/", default)).Select(static pair => $"{pair.Key}={pair.Value.Bytes}").Order(StringComparer.Ordinal));
        await target.DeleteAsync("a/b/one", default);
        await target.DeleteAsync("a/b/one", default);
        Assert.Empty(await target.ListAsync("a/b/", default));
    }

    [UnixFact("symbolic links without a privilege")]
    public async Task Directory_behind_a_link_with_a_space_is_a_target_and_keeps_no_empty_directories()
    {
        var real = Directory.CreateDirectory(Path.Combine(_dir.Path, "real")).FullName;
        using var target = new FileTarget(Directory.CreateSymbolicLink(Path.Combine(_dir.Path, "a link"), real).FullName);
        await AssertContractAsync(target);
        Assert.Equal([Path.Combine(real, "a", "two")], Directory.GetFileSystemEntries(Path.Combine(real, "a")));
    }

    [Fact]
    public async Task Directory_that_is_absent_is_an_error_and_is_not_created()
    {
        var root = Path.Combine(_dir.Path, "unmounted");
        using var target = new FileTarget(root);
        Assert.Contains("mounted", (await Assert.ThrowsAsync<BackupException>(() => target.PutAsync("a/b", [1], default))).Message, StringComparison.Ordinal);
        await Assert.ThrowsAsync<BackupException>(() => target.ListAsync("", default));
        await Assert.ThrowsAsync<BackupException>(() => target.ExistsAsync("a", default));
        Assert.False(Directory.Exists(root));
    }

    [Fact]
    public async Task Last_tenth_of_the_volume_is_left_to_the_member_and_to_retention()
    {
        using var target = new FileTarget(_dir.Path) { Space = static _ => (Available: 110, Total: 1000) };
        await target.PutAsync("small", new byte[10], default);
        await Assert.ThrowsAsync<BackupException>(() => target.PutAsync("large", new byte[11], default));
        await target.PutAsync("run" + ObjectNames.PrunedSuffix, new byte[11], default);
        await target.PutAsync("small.run", new byte[60], default);
        await Assert.ThrowsAsync<BackupException>(() => target.PutAsync("large.run", new byte[61], default));
    }

    public void Dispose() => _dir.Dispose();
}
