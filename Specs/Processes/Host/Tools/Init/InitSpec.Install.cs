using ActorEtcd.Host.Config;
using ActorEtcd.Host.Tools.Init;
using ActorEtcd.Host.Tools.Platform;
using ActorEtcd.Specs.Processes.Repo;
using Xunit;

namespace ActorEtcd.Specs.Processes.Host.Tools.Init;

/// <summary><c>init install</c>.</summary>
public sealed partial class InitSpec
{
    private string Etc => Path.Combine(_dir.Path, "etc");

    [Fact]
    public async Task Host_gets_only_the_named_parts_and_keeps_them_from_other_users()
    {
        var before = Deploy();
        Init("revoke member m1");

        Assert.Empty(Install(Pack("lists,revocations")));

        string[] changed = [.. OnHost().Except(before).Select(static file => file.Key).Order(StringComparer.Ordinal)];
        Assert.Equal(["ledger.txt", "peer-revoked.crl", "revocations.txt", "revoked.crl"], changed);
        Assert.All(changed, name => Assert.Equal(Read($"m1/{name}"), OnHost()[name]));
        string mode = Environment.IsPrivilegedProcess ? "640" : "600";
        await PageCommandsSpec.RunAsync($"[ $(stat -c %u:%a revoked.crl) = $UID:{mode} ]", Etc);
    }

    [Fact]
    public void Host_refuses_an_outdated_folder_wrong_dates_and_another_cluster()
    {
        Deploy();
        byte[] outdated = Pack("keys");
        Init("renew");
        Assert.Empty(Install(Pack("ledger")));
        AssertRefused(outdated, "outdated");

        foreach (int daysAgo in (int[])[-2, 400])
        {
            Init("renew", daysAgo);
            AssertRefused(Pack("keys"), "not valid");
        }

        Directory.Delete(Root, recursive: true);
        Init("--member m1=a");
        AssertRefused(Pack("cas"), "another cluster");
    }

    [Fact]
    public async Task Host_refuses_the_files_of_another_member()
    {
        Deploy();
        Init("renew");
        await File.AppendAllTextAsync(Path.Combine(Etc, "etcd.conf"), "\nETCD_NAME=m10\n");
        AssertRefused(Pack("keys"), "this host is m10");

        await File.AppendAllTextAsync(Path.Combine(Etc, "etcd.conf"), " ETCD_NAME='m1'\r\n#ETCD_NAME=m2\n");
        Assert.Empty(Install(Pack("keys")));
    }

    [Theory]
    [InlineData("keys", "peer-key.pem", "server-key.pem")]
    [InlineData("keys", "peer.pem", "etcd.conf")]
    [InlineData("cas", "ca.pem", "etcd.conf")]
    [InlineData("lists", "revoked.crl", "etcd.conf")]
    public void File_that_a_member_could_not_load_is_not_packed(string part, string file, string content)
    {
        Init("--member m1=a");
        File.WriteAllText(Path.Combine(Root, "m1", file), Read($"m1/{content}"));

        Assert.Contains(file, Assert.Throws<ConfigException>(() => Pack(part)).Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Truncated_update_changes_nothing()
    {
        const int HalfOfTarBlock = 256;
        Deploy();
        Init("revoke member m1");
        byte[] update = Pack("keys");

        for (int length = 0; length < update.AsSpan().LastIndexOfAnyExcept((byte)0); length += HalfOfTarBlock)
        {
            AssertRefused(update[..length], "incomplete");
        }
    }

    [Fact]
    public async Task Revocation_adds_a_missing_list_once_and_never_replaces_that_of_the_host()
    {
        const string Own = "ETCD_PEER_CRL_FILE=/own.crl";
        Deploy();
        await File.WriteAllTextAsync(Path.Combine(Etc, "etcd.conf"), Own);

        Assert.Contains("NOT REVOKED", Install(Pack("lists")), StringComparison.Ordinal);
        Assert.Contains("NOT REVOKED", Install(Pack("lists")), StringComparison.Ordinal);

        Assert.Equal($"{Own}\nETCD_CLIENT_CRL_FILE={Etc}/revoked.crl\n", OnHost()["etcd.conf"]);
    }

    [Fact]
    public void Interrupted_update_shuts_out_older_folders_and_can_be_repeated()
    {
        Deploy();
        byte[] outdated = Pack("keys");
        Init("revoke member m1");
        string obstacle = Path.Combine(Etc, "peer.pem");
        File.Delete(obstacle);
        Directory.CreateDirectory(obstacle);
        Assert.ThrowsAny<IOException>(() => Install(Pack("keys")));
        Directory.Delete(obstacle);

        AssertRefused(outdated, "outdated");
        Assert.Empty(Install(Pack("keys")));
        Assert.Equal(Read("m1/peer-key.pem"), OnHost()["peer-key.pem"]);
    }

    [Theory]
    [InlineData("keys", "peer-key.pem")]
    [InlineData("keys", "server.pem")]
    [InlineData("cas", "peer-ca.pem")]
    [InlineData("lists", "revoked.crl")]
    public void Folder_that_lacks_a_file_of_the_part_is_not_packed(string part, string file)
    {
        Init("--member m1=a");
        File.Delete(Path.Combine(Root, "m1", file));

        Assert.Contains(file, Assert.Throws<FileNotFoundException>(() => Pack(part)).Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Input_of_another_kind_or_with_a_path_is_refused()
    {
        Deploy();
        var update = HostUpdate.Of(new MemberFolder(Root, "m1"), []);
        update.Files["../ca.pem"] = [];
        using var archive = new MemoryStream();
        update.Write(archive);

        AssertRefused(archive.ToArray(), "not from");
        AssertRefused(await File.ReadAllBytesAsync(Path.Combine(Etc, "ca.pem")), "not from");
    }

    [Fact]
    public async Task Host_that_is_down_stops_a_rotation_before_any_host_has_new_keys()
    {
        Init("--member m1=a --member m2=b");
        Init("rotate trust");
        await File.WriteAllTextAsync(Path.Combine(_dir.Path, "b"), "a file here makes the stand-in for ssh fail");

        string output = await FollowAsync(Init("rotate issue"));
        output += await FollowAsync(Init("rotate retire").Split("\n2. ")[0]);

        Assert.DoesNotContain("Every member has", output, StringComparison.Ordinal);
        Assert.Contains("STOPPED", output, StringComparison.Ordinal);
        var copied = Directory.GetFiles(Path.Combine(_dir.Path, "a/etc")).Select(Path.GetFileName);
        Assert.Equal("ca.pem ledger.txt peer-ca.pem", string.Join(' ', copied.Order(StringComparer.Ordinal)));
    }

    [Theory]
    [InlineData("renew")]
    [InlineData("revoke member m1")]
    [InlineData("rotate issue")]
    public async Task Steps_from_before_a_replacement_send_nothing_to_the_former_host(string task)
    {
        Init("--member m1=a");
        Init("rotate trust");
        string steps = Init(task).Split("\n2. ")[0];
        Init("replace m1=b");

        string output = await FollowAsync($"    exec 2>&1\n{steps}");

        Assert.Empty(Directory.GetFiles(Path.Combine(_dir.Path, "a/etc")));
        Assert.Contains("is for b, not a", output, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("replace old=c")]
    [InlineData("replace new=c")]
    [InlineData("revoke member old")]
    [InlineData("revoke member new")]
    [InlineData("member old=c")]
    [InlineData("standby dr --member old=c")]
    public void Task_for_either_name_of_a_renamed_member_is_refused(string task)
    {
        RenameMember();
        var before = Files();

        var refusal = Assert.Throws<ConfigException>(() => Init(task));

        Assert.Contains("'init revoke member old'", refusal.Message, StringComparison.Ordinal);
        Assert.Equal(before, Files());
    }

    [Fact]
    public void Renamed_member_blocks_no_other_task_and_is_revoked_once_its_folder_is_gone()
    {
        RenameMember();
        Init("renew");
        Init("replace m1=c");
        var keys = CertificateFile.Read(Path.Combine(Root, "new/peer.pem"));
        Directory.Delete(keys.Folder, recursive: true);

        string steps = Init("revoke member old") + Init("member new=d");

        Assert.DoesNotContain("root@b", steps, StringComparison.Ordinal);
        Assert.True(new TrustDomain(Root, DateTimeOffset.UtcNow, days: 1).Ledger.IsRevoked(keys));
    }

    private void RenameMember()
    {
        Init("--member m1=a --member old=b");
        Directory.Move(Path.Combine(Root, "old"), Path.Combine(Root, "new"));
        new MemberFolder(Root, "new").Set("NAME", "new");
    }

    private Dictionary<string, string> Deploy()
    {
        Init("--member m1=a", daysAgo: 500);
        Init("renew");
        Directory.CreateDirectory(Etc);
        foreach (string file in Directory.GetFiles(Path.Combine(Root, "m1")))
        {
            File.WriteAllText(Path.Combine(Etc, Path.GetFileName(file)), WithHostPaths(File.ReadAllText(file)));
        }

        return OnHost();
    }

    private string WithHostPaths(string text) => text.Replace("/etc/etcd", Etc, StringComparison.Ordinal);

    // Throws if a temporary directory was left behind.
    private Dictionary<string, string> OnHost()
        => Directory.GetFileSystemEntries(Etc).ToDictionary(static file => Path.GetFileName(file), File.ReadAllText);

    private byte[] Pack(string parts)
    {
        using var archive = new MemoryStream();
        HostUpdate.Of(new MemberFolder(Root, "m1"), parts.Split(',')).Write(archive);
        return archive.ToArray();
    }

    private void AssertRefused(byte[] update, string reason)
    {
        var before = OnHost();
        Assert.Contains(reason, Install(update), StringComparison.Ordinal);
        Assert.Equal(before, OnHost());
    }

    /// <returns>The refusal, or an empty text.</returns>
    private string Install(byte[] update)
    {
        try
        {
            using var input = new MemoryStream(update);
            new HostFolder(Etc, new ServiceAccount("root")).Install(HostUpdate.Read(input), DateTimeOffset.UtcNow);
            return "";
        }
        catch (ConfigException refusal)
        {
            return refusal.Message;
        }
    }
}
