using System.Security.Cryptography;
using ActorEtcd.Persistence.Platform;
using ActorEtcd.Specs.Host.Member.Embedding;
using ActorEtcd.Specs.Processes.Support;
using ActorEtcd.Specs.Support;
using Xunit;
using static ActorEtcd.Specs.Processes.Host.Durability.Workload;

namespace ActorEtcd.Specs.Processes.Host.Durability;

/// <summary>A running member whose files are taken away stops, and leaves alone whatever takes their place.</summary>
public sealed class MovedDirectorySpec : IDisposable
{
    private const string Message = "was moved, deleted or replaced while the member was running";

    private readonly TempDir _dir = new();
    private readonly Workload _client = new();

    public void Dispose() => _dir.Dispose();

    [Fact]
    public async Task Snapshot_restored_in_place_of_a_running_member_is_untouched_and_served_by_the_next_start()
    {
        await using var member = await StartAsync("--snapshot-count", "1");
        var (data, snapshot) = (member.Settings.DataDir, $"{_dir.Path}/saved.db");
        Assert.Equal(0, (await RunToolAsync(["ctl", "--endpoints", member.Endpoint, "snapshot", "save", snapshot])).ExitCode);
        await new Workload().DeleteAsync(member, "wanted");

        member.Pause();
        Directory.Move(data, $"{data}.old");
        Assert.Equal(0, (await RunToolAsync(Restore(snapshot, member.Settings))).ExitCode);
        var restored = ContentOf(data);
        member.Resume();

        await AssertStopsAsync(member);
        Assert.Equal(restored, ContentOf(data));
        member.Start();
        await _client.VerifyAsync(member);
    }

    [Theory]
    [InlineData("default", null)]
    [InlineData("wal", null)]
    [InlineData("wal", "*.wal")]
    public async Task Member_whose_files_are_removed_acknowledges_no_further_write(string directory, string? files)
    {
        await using var member = await StartAsync("--wal-dir", $"{_dir.Path}/wal");
        var path = Path.Combine(_dir.Path, directory);
        if (files is null)
        {
            Directory.Move(path, $"{path}.old");
        }
        else
        {
            Array.ForEach(Directory.GetFiles(path, files), File.Delete);
        }

        await AssertStopsAsync(member);
        Assert.Equal(files is not null, Directory.Exists(path));
    }

    [Fact]
    public async Task Idle_embedded_node_whose_directory_is_replaced_fails_and_writes_nothing_there()
    {
        var data = $"{_dir.Path}/etcd";
        await using (var application = Application.Start(_dir))
        {
            await application.Etcd.PutAsync("a", "1");
            Directory.Move(data, $"{data}.old");
            Array.ForEach(["wal", "snap", "segments"], name => Directory.CreateDirectory($"{data}/member/{name}"));

            await Poll.UntilAsync("the node to fail", WaitTimeout, () => Task.FromResult($"{application.Etcd.Health}".Contains(Message, StringComparison.Ordinal)));
            await Assert.ThrowsAnyAsync<Exception>(() => application.Etcd.PutAsync("a", "2"));
            Assert.False(application.System.WhenTerminated.IsCompleted);
        }

        Assert.Empty(ContentOf(data));
    }

    [Fact]
    public void Directory_replaced_after_the_check_is_still_not_touched()
    {
        var path = Directory.CreateDirectory($"{_dir.Path}/data").FullName;
        using var handle = LinuxFiles.OpenDirectory(path);
        Directory.Move(path, $"{path}.old");
        Directory.CreateDirectory(path);
        Array.ForEach(["a", "b"], name => File.WriteAllText($"{path}/{name}", name));
        var before = ContentOf(path);

        LinuxFiles.Open(handle, $"{path}/a", creates: true).Dispose();
        LinuxFiles.Rename(handle, $"{path}/a", handle, $"{path}/b");
        LinuxFiles.Delete(handle, $"{path}/b");

        Assert.Equal(before, ContentOf(path));
    }

    private static string[] ContentOf(string directory) =>
    [
        .. Directory.GetFiles(directory, "*", SearchOption.AllDirectories).Order(StringComparer.Ordinal)
            .Select(static file => $"{file} {Convert.ToHexString(SHA256.HashData(File.ReadAllBytes(file)))}"),
    ];

    private async Task<MemberProcess> StartAsync(params string[] flags)
    {
        var member = new ActorEtcdProcess(MemberSettings.Alone(_dir.Path) with { ExtraArguments = flags });
        await member.StartAndWaitAsync();
        await _client.PutAsync(member, "wanted");
        return member;
    }

    private async Task AssertStopsAsync(MemberProcess member)
    {
        await Assert.ThrowsAnyAsync<Exception>(() => _client.PutAsync(member, "too late"));
        Assert.Equal(1, await member.WaitForExitAsync());
        Assert.Contains(Message, member.Log, StringComparison.Ordinal);
    }
}
