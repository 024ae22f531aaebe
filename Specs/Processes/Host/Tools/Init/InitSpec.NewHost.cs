using System.Runtime.Versioning;
using ActorEtcd.Host.Tools.Init;
using Xunit;

namespace ActorEtcd.Specs.Processes.Host.Tools.Init;

/// <summary>The printed command that brings a member's whole folder to a new host.</summary>
public sealed partial class InitSpec
{
    private const string Unpack = "tar -C /etc/etcd -xf -";

    private string OnNewHost => Path.Combine(_dir.Path, "a/etc");

    [Theory]
    [InlineData("--member m1=a")]
    [InlineData("--member m0=b", "member m1=a")]
    [InlineData("--member m1=b", "replace m1=a")]
    public async Task Copy_to_a_new_host_leaves_the_files_to_root(params string[] tasks)
    {
        string steps = tasks.Select(task => Init(task)).ToArray()[^1];

        string listing = await CopyToNewHostAsync(steps, "tar -tvf - | cut -c 1-20 | LC_ALL=C sort -u");

        Assert.Equal("-rw-r----- root/etcd\ndrwxr-x--- root/etcd", listing.Trim());
        Assert.DoesNotContain("chown", steps, StringComparison.Ordinal);
    }

    [Fact]
    [UnsupportedOSPlatform("windows")]
    public async Task New_host_gets_the_subfolders_programs_and_links_of_the_operator()
    {
        string steps = Init("--member m1=a");
        string added = Directory.CreateDirectory(Path.Combine(Root, "m1/für S3")).FullName;
        await File.WriteAllTextAsync(Path.Combine(added, ".login"), "echo secret");
        File.SetUnixFileMode(Path.Combine(added, ".login"), UnixFileMode.UserRead | UnixFileMode.UserExecute);
        File.CreateSymbolicLink(Path.Combine(Root, "m1/backup.key"), "/only/on/the/host");
        Directory.CreateSymbolicLink(Path.Combine(Root, "m1/authorities"), "../ca");

        string differences = await CopyToNewHostAsync(
            steps, $"{Unpack} -p && diff -r --no-dereference /etc/etcd ../it*/m1");

        Assert.Empty(differences.Trim());
        Assert.True(File.GetUnixFileMode(Path.Combine(OnNewHost, "für S3/.login")).HasFlag(UnixFileMode.GroupExecute));
    }

    [Fact]
    public async Task Folder_with_an_unreadable_file_is_not_copied_in_part()
    {
        string steps = Init("--member m1=a");
        using var locked = File.Open(Path.Combine(Root, "m1/peer.pem"), FileMode.Open, FileAccess.Read, FileShare.None);

        string output = await CopyToNewHostAsync(steps, $"{Unpack} && echo started");

        Assert.Empty(Directory.GetFiles(OnNewHost));
        Assert.Contains("m1/peer.pem", output, StringComparison.Ordinal);
        Assert.DoesNotContain("started", output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Folder_that_now_advertises_another_name_to_clients_still_reaches_its_host()
    {
        string steps = Init("--member m1=a --san etcd.test");
        new MemberFolder(Root, "m1").Set("ADVERTISE_CLIENT_URLS", "https://etcd.test:2379");

        await CopyToNewHostAsync(steps, Unpack);

        Assert.Equal(Read("m1/etcd.conf"), await File.ReadAllTextAsync(Path.Combine(OnNewHost, "etcd.conf")));
    }

    [Fact]
    public async Task Folder_with_the_slash_that_a_shell_completes_is_packed()
    {
        string steps = Init("--member m1=a").Replace("/m1'", "/m1/'", StringComparison.Ordinal);

        await CopyToNewHostAsync(steps, Unpack);

        Assert.True(File.Exists(Path.Combine(OnNewHost, "etcd.conf")));
    }

    [Fact]
    public async Task Start_from_before_a_replacement_sends_nothing_to_the_former_host()
    {
        string steps = Init("--member m1=a");
        Init("replace m1=b");

        string output = await CopyToNewHostAsync(steps, Unpack);

        Assert.Empty(Directory.GetFiles(OnNewHost));
        Assert.Contains("is for b, not a", output, StringComparison.Ordinal);
    }

    /// <param name="receiver">Runs on the host instead of the printed command, which would start a member.</param>
    private Task<string> CopyToNewHostAsync(string steps, string receiver)
    {
        string copy = steps.Split('\n').Single(static line => line.Contains("${start", StringComparison.Ordinal));
        return FollowAsync($"    exec 2>&1; current=true removed=true start='{receiver}'\n{copy}");
    }
}
