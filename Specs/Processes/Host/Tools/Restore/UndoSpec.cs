using System.Diagnostics;
using System.Text;
using ActorEtcd.Host.Client.EtcdClient;
using ActorEtcd.Host.Client.GrpcClient;
using ActorEtcd.Host.Protos.Actoretcdpb;
using ActorEtcd.Host.Protos.Etcdserverpb;
using ActorEtcd.Host.Tools.Restore;
using ActorEtcd.Specs.Host.Support;
using ActorEtcd.Specs.Host.Tools.Restore;
using ActorEtcd.Specs.Processes.Host.Server;
using ActorEtcd.Specs.Processes.Persistence.Bbolt;
using ActorEtcd.Specs.Processes.Support;
using ActorEtcd.Specs.Support;
using Google.Protobuf;
using Xunit;

namespace ActorEtcd.Specs.Processes.Host.Tools.Restore;

/// <summary><c>etcdutl backup undo</c>, against a member with low request limits. Each spec has a prefix of its own.</summary>
public sealed class UndoSpec(UndoSpec.Member member) : IClassFixture<UndoSpec.Member>
{
    private const int RequestBytesMax = 20_000;

    private readonly string _prefix = $"/{Guid.NewGuid():n}/";

    private EtcdChannel Channel => member.Server.Channel;

    [Fact]
    public async Task Prefix_returns_to_a_compacted_time_and_its_neighbours_stay()
    {
        await PutAsync("same=1", "changed=old", "deleted=old", "empty=");
        await Channel.UnaryAsync(EtcdMethods.Put, new PutRequest { Key = KeyRange.PrefixEnd(Key("")), Value = Key("old") });
        var before = TimeText.Of(DateTimeOffset.UtcNow);
        await DeleteAsync("deleted", "empty");
        await Channel.UnaryAsync(EtcdMethods.DeleteRange, new DeleteRangeRequest { Key = KeyRange.PrefixEnd(Key("")) });
        var mistake = await PutAsync("changed=new", "created=new");
        await Channel.UnaryAsync(EtcdMethods.Compact, new CompactionRequest { Revision = mistake });

        var lines = (await UndoAsync("YES\n", "--to-time", before)).Succeeded().Replace(_prefix, "", StringComparison.Ordinal).Split('\n');

        Assert.Equal(["~ \"changed\" \"new\" -> \"old\"", "- \"created\" \"new\"", "+ \"deleted\" \"old\"", "+ \"empty\" \"\""], lines[..4]);
        Assert.Equal(["changed=old", "deleted=old", "empty=", "same=1"], await KeysAsync());
        Assert.Equal(mistake + 1, await History.RevisionAsync(Channel));
        Assert.Empty((await Channel.UnaryAsync(EtcdMethods.Range, new RangeRequest { Key = KeyRange.PrefixEnd(Key("")) })).Kvs);

        (await UndoAsync("", "--to-revision", $"{mistake}", "--yes", "--keep-new")).Succeeded();
        Assert.Equal(["changed=new", "created=new", "deleted=old", "empty=", "same=1"], await KeysAsync());
    }

    [Fact]
    public async Task Nothing_changes_without_confirmation()
    {
        var before = $"--to-revision={await PutAsync("a=old")}";
        var revision = await PutAsync("a=new");
        (await UndoAsync("", before)).Failed("not confirmed");
        (await UndoAsync("no\n", before)).Failed("not confirmed");
        Assert.Contains("1 to change", (await UndoAsync("yes\n", before, "--dry-run", "--yes")).Succeeded(), StringComparison.Ordinal);
        (await UndoAsync("yes\n")).Failed("requires --to-time or --to-revision", 128);
        (await UndoAsync("yes\n", before, "--prefix=")).Failed("not empty", 128);
        Assert.Equal(revision, await History.RevisionAsync(Channel));
    }

    [Fact]
    public async Task Key_that_changes_after_it_was_shown_keeps_that_change()
    {
        var before = await PutAsync("a=old", "b=old", "c=old", "d=old");
        await DeleteAsync("b", "d");
        await PutAsync("a=new", "c=new", "e=new");
        using var confirmation = new Confirmation(() => PutAsync("a=later", "b=later", "d=old", "e=later"));

        var result = await BackupTool.RunAsync(confirmation, Arguments($"--to-revision={before}"));

        result.Failed("3 keys were left as they are");
        Assert.Contains($"\"{_prefix}b\" was not written", result.Errors, StringComparison.Ordinal);
        Assert.Equal(["a=later", "b=later", "c=old", "d=old", "e=later"], await KeysAsync());
    }

    [Fact]
    public async Task Undo_under_a_quota_finishes_if_its_result_fits_and_otherwise_writes_nothing()
    {
        string[] old = [.. Enumerable.Range(10, 20).Select(static number => $"a{number}=")];
        string[] moved = [.. old.Select(static key => $"b{key}")];
        var before = $"--to-revision={await PutAsync(old)}";
        await DeleteAsync([.. old.Select(static key => key[..^1])]);
        await PutAsync(moved);

        var quota = new QuotaSetRequest { Prefix = Key(""), MaxKeys = 20, MaxRate = 1 };
        await Channel.UntilDoneAsync(QuotaMethods.Set, quota);
        (await UndoAsync("", before, "--yes", "--keep-new")).Failed("would have 40 keys");
        Assert.Equal(moved, await KeysAsync());
        (await UndoAsync("", before, "--yes")).Succeeded();
        Assert.Equal(old, await KeysAsync());
    }

    [Fact]
    public async Task Undo_that_would_raise_the_space_alarm_writes_nothing_until_a_compaction()
    {
        using var dir = new TempDir();
        var url = $"file://{dir.Path}";
        await using var small = await SingleServer.StartAsync(
            ServerKind.ActorEtcd, $"--backup-url={url}", "--quota-backend-bytes=1000000");
        await small.Process.UntilArchivedAsync(1);
        var put = new PutRequest { Key = Key("k"), Value = ByteString.CopyFrom(new byte[600_000]) };
        await small.Channel.UnaryAsync(EtcdMethods.Put, put);
        await small.Channel.UnaryAsync(EtcdMethods.DeleteRange, new DeleteRangeRequest { Key = put.Key });
        await small.Process.UntilArchivedAsync(3);
        string[] undo = ["undo", url, "--endpoints", small.Process.Endpoint, "--prefix=/", "--to-revision=2", "--yes"];

        (await BackupTool.RunAsync(undo)).Failed("are free. Nothing was changed");
        await small.Channel.UnaryAsync(EtcdMethods.Compact, new CompactionRequest { Revision = 3, Physical = true });
        (await BackupTool.RunAsync(undo)).Succeeded();
    }

    [Fact]
    public async Task Undo_under_the_space_alarm_writes_nothing_unless_it_only_deletes()
    {
        var withDeleted = $"--to-revision={await PutAsync("deleted=old", "kept=old")}";
        await DeleteAsync("deleted");
        var withoutCreated = $"--to-revision={await PutAsync("created=new") - 1}";
        var alarm = new AlarmRequest { Action = AlarmRequest.Types.AlarmAction.Activate, Alarm = AlarmType.Nospace };
        alarm.MemberID = (await Channel.UntilDoneAsync(EtcdMethods.Alarm, new AlarmRequest())).Header.MemberId;
        await Channel.UntilDoneAsync(EtcdMethods.Alarm, alarm);
        try
        {
            (await UndoAsync("", withDeleted, "--dry-run")).Failed("NOSPACE is active");
            (await UndoAsync("", withDeleted, "--yes")).Failed("NOSPACE is active");
            Assert.Equal(["created=new", "kept=old"], await KeysAsync());
            (await UndoAsync("", withoutCreated, "--yes")).Succeeded();
            Assert.Equal(["kept=old"], await KeysAsync());
        }
        finally
        {
            alarm.Action = AlarmRequest.Types.AlarmAction.Deactivate;
            await Channel.UntilDoneAsync(EtcdMethods.Alarm, alarm);
        }
    }

    [Fact]
    public async Task Lock_is_neither_revived_nor_broken()
    {
        var (released, held) = (await GrantAsync(), await GrantAsync());
        await Channel.UnaryAsync(EtcdMethods.Put, new PutRequest { Key = Key("revoked"), Lease = released });
        await Channel.UnaryAsync(EtcdMethods.Put, new PutRequest { Key = Key("unlocked"), Lease = held });
        var before = await PutAsync("plain=old", "taken=old");
        await Channel.UnaryAsync(EtcdMethods.LeaseRevoke, new LeaseRevokeRequest { ID = released });
        await DeleteAsync("plain", "unlocked");
        await Channel.UnaryAsync(EtcdMethods.Put, new PutRequest { Key = Key("locked"), Lease = held });
        await Channel.UnaryAsync(EtcdMethods.Put, new PutRequest { Key = Key("taken"), Lease = held });

        Assert.Contains("4 with leases left alone", (await UndoAsync("", $"--to-revision={before}", "--yes")).Succeeded(), StringComparison.Ordinal);
        Assert.Equal(["locked=", "plain=old", "taken="], await KeysAsync());
    }

    [Fact]
    public async Task Undo_beyond_the_request_limits_is_split_and_names_the_value_that_cannot_fit()
    {
        string[] keys = [.. Enumerable.Range(0, 600).Select(static number => $"{number:d3}={new string('v', number < 20 ? 9_000 : 1)}")];
        await Task.WhenAll(keys.Select(key => PutAsync(key)));
        var longKey = new string('k', 2_000);
        var before = await PutAsync($"{longKey}={new string('v', RequestBytesMax - 2_500)}");
        await Channel.UnaryAsync(EtcdMethods.DeleteRange, new DeleteRangeRequest { Key = Key(""), RangeEnd = Key("300") });
        await DeleteAsync(longKey, "599");

        var result = await UndoAsync("", $"--to-revision={before}", "--yes");

        result.Failed("exceed the cluster's --max-request-bytes");
        Assert.EndsWith("Put back 301 of 302 keys.\n", result.Output, StringComparison.Ordinal);
        Assert.Equal(keys, await KeysAsync());
    }

    [Fact]
    public async Task Undo_that_is_killed_halfway_is_finished_by_the_command_that_it_printed()
    {
        string[] keys = [.. Enumerable.Range(0, 2000).Select(static number => $"{number:d4}=old")];
        foreach (var chunk in keys.Chunk(200))
        {
            await Task.WhenAll(chunk.Select(key => PutAsync(key)));
        }

        var before = TimeText.Of(DateTimeOffset.UtcNow);
        await Channel.UnaryAsync(EtcdMethods.DeleteRange, new DeleteRangeRequest { Key = Key(""), RangeEnd = KeyRange.PrefixEnd(Key("")) });
        using var scratch = new TempDir();
        await using var killed = ServerRun.Start(
            ["utl", "backup", .. Arguments("--to-time", before, "--yes", "--command-timeout=60s", "--dial-timeout=60s", "--scratch-dir", scratch.Path)]);
        var offer = await killed.WaitForLineAsync("continue with:");
        await Poll.UntilAsync("the first writes", TimeSpan.FromSeconds(90), async () => (await KeysAsync()).Length > 0);
        await killed.KillAsync();

        (await BackupTool.RunAsync(offer.Split("actor-etcd utl backup ")[1].Split(' '))).Succeeded();
        Assert.Equal(keys, await KeysAsync());
        var all = await Channel.UnaryAsync(EtcdMethods.Range, new RangeRequest { Key = Key(""), RangeEnd = KeyRange.PrefixEnd(Key("")) });
        Assert.All(all.Kvs, static kv => Assert.Equal(1, kv.Version));
        Assert.Empty(Directory.GetFileSystemEntries(scratch.Path));
    }

    [Fact]
    public async Task Binary_prefix_works_from_a_shell_and_no_control_character_reaches_the_terminal()
    {
        var key = ByteString.CopyFrom([.. Key("").Span, 0xff, .. "\u001b[2J\u202e\n"u8]);
        var put = await Channel.UnaryAsync(EtcdMethods.Put, new PutRequest { Key = key, Value = ByteString.CopyFromUtf8("\u009b31m\r") });
        await Channel.UnaryAsync(EtcdMethods.DeleteRange, new DeleteRangeRequest { Key = key });
        await PutAsync("other=stays");
        var program = ActorEtcdProcess.Executable();
        await using var run = ServerRun.Start(
            new ProcessStartInfo("/bin/bash"),
            [
                "-c", $"exec \"$@\" --prefix $'{_prefix}\\xff\\e'", "bash", program.FileName, .. program.ArgumentList, "utl", "backup",
                .. Arguments($"--to-revision={put.Header.Revision}", "--yes", "--command-timeout=60s", "--dial-timeout=60s"),
            ]);

        Assert.True(await run.ExitCodeAsync() == 0, run.Log);
        Assert.Equal($"+ \"{_prefix}\\xff\\x1b[2J\\u202e\\n\" \"\\u009b31m\\r\"", run.Output[0]);
        Assert.Contains($"--prefix=$'{_prefix}\\xff\\x1b'", run.Log, StringComparison.Ordinal);
        Assert.DoesNotContain(run.Log, static sign => sign is (< ' ' or > '~') and not '\n');
        Assert.Equal(2, (await KeysAsync()).Length);
    }

    [Fact]
    public async Task Undo_needs_the_permissions_of_its_user_and_prints_no_password()
    {
        using var dir = new TempDir();
        await using var server = await SingleServer.StartAsync(ServerKind.ActorEtcd, "--backup-url", dir.Path, "--bcrypt-cost", "4");
        await server.Process.UntilArchivedAsync(1);
        await server.Channel.UnaryAsync(EtcdMethods.Put, new PutRequest { Key = Key("a") });
        await server.Channel.UnaryAsync(EtcdMethods.DeleteRange, new DeleteRangeRequest { Key = Key("a") });
        await server.Channel.UnaryAsync(AuthMethods.UserAdd, new AuthUserAddRequest { Name = "nobody", Password = "secret" });
        await server.Channel.UnaryAsync(AuthMethods.UserAdd, new AuthUserAddRequest { Name = "root", Password = "secret" });
        await server.Channel.UnaryAsync(AuthMethods.UserGrantRole, new AuthUserGrantRoleRequest { User = "root", Role = "root" });
        await server.Channel.UnaryAsync(AuthMethods.Enable, new AuthEnableRequest());
        string[] undo = ["undo", dir.Path, "--endpoints", server.Process.Endpoint, "--prefix", _prefix, "--to-revision=2", "--yes"];

        (await BackupTool.RunAsync([.. undo, "--user", "nobody", "--password", "secret"])).Failed("permission denied");
        var result = await BackupTool.RunAsync([.. undo, "--user", "root:secret"]);

        Assert.EndsWith("Put back 1 of 1 keys.", result.Succeeded(), StringComparison.Ordinal);
        Assert.Contains(" --user=root ", result.Errors, StringComparison.Ordinal);
        Assert.DoesNotContain("secret", result.All, StringComparison.Ordinal);
        (await BackupTool.RunAsync("verify", dir.Path, "--endpoints", server.Process.Endpoint, "--user", "root:secret")).Succeeded();
        (await BackupTool.RunAsync([.. undo, "--user", "root:secret", "--dry-run", "--timeline=none"])).Failed("there is no timeline \"none\"");
        (await BackupTool.RunAsync("undo", dir.Path, "--endpoints", member.Server.Process.Endpoint, "--prefix", _prefix, "--to-revision=2", "--yes"))
            .Failed("no timeline at this URL belongs to the running cluster");
    }

    [LongFact]
    public async Task Backup_that_stopped_before_the_time_is_refused_and_fails_the_comparison()
    {
        using var dir = new TempDir();
        var (live, stopped) = (Path.Combine(dir.Path, "live"), Path.Combine(dir.Path, "stopped"));
        await using var server = await SingleServer.StartAsync(ServerKind.ActorEtcd, "--backup-url", live);
        await server.Process.UntilArchivedAsync(1);
        Directory.Move(live, stopped);
        await server.Channel.UnaryAsync(EtcdMethods.Put, new PutRequest { Key = Key("wanted") });

        var undo = BackupTool.RunAsync("undo", stopped, "--endpoints", server.Process.Endpoint, "--prefix", _prefix, "--to-time=0s", "--yes");
        (await BackupTool.RunAsync("verify", stopped, "--endpoints", server.Process.Endpoint)).Failed("the cluster's state (revision 2");
        (await undo).Failed("although the cluster has reached revision 2");
    }

    private ByteString Key(string name) => ByteString.CopyFromUtf8(_prefix + name);

    private string[] Arguments(params string[] more) => ["undo", member.Url, "--endpoints", member.Server.Process.Endpoint, "--prefix", _prefix, .. more];

    private Task<EtcdctlResult> UndoAsync(string input, params string[] more) => BackupTool.RunAsync(new MemoryStream(Encoding.UTF8.GetBytes(input)), Arguments(more));

    private async Task<long> GrantAsync() => (await Channel.UnaryAsync(EtcdMethods.LeaseGrant, new LeaseGrantRequest { TTL = 3600 })).ID;

    private async Task<long> PutAsync(params string[] pairs)
    {
        var revision = 0L;
        foreach (var pair in pairs.Select(static pair => pair.Split('=')))
        {
            revision = (await Channel.UnaryAsync(EtcdMethods.Put, new PutRequest { Key = Key(pair[0]), Value = ByteString.CopyFromUtf8(pair[1]) })).Header.Revision;
        }

        return revision;
    }

    private Task DeleteAsync(params string[] names)
        => Task.WhenAll(names.Select(name => Channel.UnaryAsync(EtcdMethods.DeleteRange, new DeleteRangeRequest { Key = Key(name) })));

    private async Task<string[]> KeysAsync()
    {
        var found = await Channel.UnaryAsync(EtcdMethods.Range, new RangeRequest { Key = Key(""), RangeEnd = KeyRange.PrefixEnd(Key("")) });
        return [.. found.Kvs.Select(kv => $"{kv.Key.ToStringUtf8()[_prefix.Length..]}={kv.Value.ToStringUtf8()}")];
    }

    /// <summary>The member that the specs share.</summary>
    public sealed class Member : IAsyncLifetime, IDisposable
    {
        private readonly TempDir _dir = new();

        public string Url => $"file://{_dir.Path}";

        internal SingleServer Server { get; private set; } = null!;

        public async Task InitializeAsync()
        {
            Server = await SingleServer.StartAsync(ServerKind.ActorEtcd, "--backup-url", Url, "--max-txn-ops", "8", "--max-request-bytes", $"{RequestBytesMax}");
            await Server.Process.UntilArchivedAsync(1);
        }

        public async Task DisposeAsync() => await Server.DisposeAsync();

        public void Dispose() => _dir.Dispose();
    }

    /// <summary>Says yes, but only after something else has happened.</summary>
    private sealed class Confirmation(Func<Task> meanwhile) : MemoryStream("yes\n"u8.ToArray())
    {
        public override int Read(byte[] buffer, int offset, int count)
        {
            if (Position == 0)
            {
                meanwhile().GetAwaiter().GetResult();
            }

            return base.Read(buffer, offset, count);
        }
    }
}
