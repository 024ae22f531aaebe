using System.Text;
using ActorEtcd.Apply;
using ActorEtcd.Host.Config;
using ActorEtcd.Host.Server.Api.Auth;
using ActorEtcd.Log;
using ActorEtcd.Messages;
using ActorEtcd.Persistence.Bbolt;
using ActorEtcd.Persistence.DataDir;
using ActorEtcd.Persistence.Import;
using ActorEtcd.Specs.Host.Member.Import;
using ActorEtcd.Specs.Persistence.Support;
using ActorEtcd.Specs.Support;
using Google.Protobuf;
using Microsoft.Extensions.Logging;
using Xunit;
using Xunit.Abstractions;
using Proto = ActorEtcd.Persistence.Protos;

namespace ActorEtcd.Specs.Host.Server.Api.Auth;

public sealed class AuthFileSyncSpec : IDisposable
{
    private const string Old = "{'users': {'root': {'passwordFile': 'one'}, 'ci': {'roles': ['root']}}}";
    private const string New = "{'users': {'root': {'passwordFile': 'two'}}}";
    private const string Pruning = "{'prune': true, 'users': {'root': {'passwordFile': 'one'}}}";
    private const string WithApp = "{'users': {'root': {'passwordFile': 'one'}, 'app': {'passwordFile': 'app'}}}";

    private readonly TempDir _dir = new();
    private readonly SimAuthCluster _cluster = new();
    private readonly ITestOutputHelper _output;

    public AuthFileSyncSpec(ITestOutputHelper output)
    {
        _output = output;
        Write("one", "1");
        Write("two", "2");
    }

    public void Dispose() => _dir.Dispose();

    [Fact]
    public async Task Access_in_generated_histories_is_that_of_the_model()
    {
        var staleStarts = 0;
        foreach (var seed in Enumerable.Range(SpecEnvironment.NextSeed(), SpecEnvironment.Length(brief: 20, full: 500)))
        {
            _output.WriteLine($"seed {seed}");
            var history = new AccessHistory(Path.Combine(_dir.Path, $"{seed}"), seed);
            await history.RunAsync(steps: 40);
            staleStarts += history.StaleStarts;
        }

        Assert.InRange(staleStarts, 20, int.MaxValue);
    }

    [Fact]
    public async Task Access_beside_one_stale_host_follows_what_the_operator_pushed_last()
    {
        foreach (var seed in Enumerable.Range(SpecEnvironment.NextSeed(), SpecEnvironment.Length(brief: 20, full: 500)))
        {
            _output.WriteLine($"seed {seed}");
            await new StaleHostHistory(Path.Combine(_dir.Path, $"{seed}"), seed).RunAsync(steps: 40);
        }
    }

    [Fact]
    public async Task Edited_file_is_not_applied_before_a_start_and_an_invalid_one_is_ignored()
    {
        var member = await StartAsync(1, Pruning);
        var other = await StartAsync(2, Pruning);

        Edit(1, "{'users': ");
        await member.RefreshAsync();
        Assert.False(other.IsSuperseded);

        Edit(1, Old);
        await member.RefreshAsync();
        Assert.Equal((false, true), (member.IsSuperseded, other.IsSuperseded));
        Assert.Null(_cluster.Auth.FindUser("ci"));
    }

    [Fact]
    public async Task Rollback_that_running_members_complete_is_applied_by_the_one_that_restarted()
    {
        await StartAsync(1, Pruning);
        await StartAsync(1, Old);
        var running = await StartAsync(2, Old);
        await StartAsync(3, Old);

        var restarted = await StartAsync(1, Pruning);
        Assert.NotNull(_cluster.Auth.FindUser("ci"));
        Edit(2, Pruning);
        await running.RefreshAsync();
        await restarted.RefreshAsync();

        Assert.Null(_cluster.Auth.FindUser("ci"));
        Assert.True(_cluster.Log.Has(LogLevel.Warning, "most members have an earlier --auth-file"));
    }

    [Fact]
    public async Task Member_that_started_with_a_superseded_file_long_ago_does_not_apply_it_without_a_restart()
    {
        await StartAsync(3, Old);
        var running = await StartAsync(1, Pruning);
        var stale = await StartAsync(3, Old);
        for (var second = 0; second < AuthFileSync.RollbackChecks; second++)
        {
            await stale.RefreshAsync();
        }

        Edit(1, Old);
        await running.RefreshAsync();
        await stale.RefreshAsync();

        Assert.False(stale.IsSuperseded);
        Assert.Null(_cluster.Auth.FindUser("ci"));
    }

    [Fact]
    public async Task Rollout_that_stops_at_a_dead_member_is_rolled_back_by_the_others()
    {
        await StartAsync(3, Pruning);
        await StartAsync(1, Old);
        await StartAsync(2, Old);

        await StartAsync(1, Pruning);

        Assert.Null(_cluster.Auth.FindUser("ci"));
    }

    [Fact]
    public async Task Edit_that_comes_with_the_first_changed_password_after_an_upgrade_applies_at_the_restart()
    {
        var running = await UpgradeAsync();
        Write("one", "rotated");
        await (await StartAsync(1, Old)).RefreshAsync();
        Edit(3, Pruning);
        await running.RefreshAsync();

        await StartAsync(3, Pruning);

        Assert.Null(_cluster.Auth.FindUser("ci"));
    }

    [Theory]
    [InlineData(3)]
    [InlineData(4)]
    public async Task Superseded_file_of_a_returning_or_new_member_changes_nothing_and_warns(int member)
    {
        await StartAsync(1, Old);
        await StartAsync(3, Old);
        await StartAsync(1, New);
        _cluster.Apply(new AuthRequest.UserDelete("ci"));
        var revision = _cluster.Auth.Revision;

        await StartAsync(member, Old);

        Assert.Equal(revision, _cluster.Auth.Revision);
        Assert.True(_cluster.Log.Has(LogLevel.Warning, "has recorded a newer --auth-file"));
    }

    [Fact]
    public async Task Member_that_was_down_for_more_changes_than_are_kept_still_changes_nothing()
    {
        await StartAsync(3, Old);
        for (var change = 0; change < 2 * DeclarationRecord.FilesKept; change++)
        {
            await StartAsync(1, $"{{'prune': true, 'users': {{'root': {{}}, 'u{change}': {{}}}}}}");
        }

        await StartAsync(3, Old);

        Assert.Null(_cluster.Auth.FindUser("ci"));
        var record = DeclarationRecord.Decode(_cluster.Auth.Declarations.Memory);
        Assert.Equal((DeclarationRecord.FilesKept + 1, 2), (record.File.Versions.Length, record.Users.Count));
    }

    [Fact]
    public async Task Member_whose_host_got_one_change_and_missed_the_next_changes_nothing()
    {
        await StartAsync(3, Pruning);
        await StartAsync(1, Old);
        await StartAsync(1, Pruning);

        await StartAsync(3, Old);

        Assert.Null(_cluster.Auth.FindUser("ci"));
    }

    [Fact]
    public async Task Earlier_file_and_password_apply_again_only_once_most_members_have_them()
    {
        await StartAsync(1, Old);
        await StartAsync(3, Old);
        await StartAsync(1, New);
        await StartAsync(3, New);
        _cluster.Apply(new AuthRequest.UserDelete("ci"));

        // As a host that is put back to an earlier image.
        await StartAsync(3, Old);
        Assert.Equal((false, true), (_cluster.Auth.Users.ContainsKey("ci"), HasPassword("root", "2")));

        await StartAsync(1, Old);
        Assert.Equal((true, true), (_cluster.Auth.Users.ContainsKey("ci"), HasPassword("root", "1")));
    }

    [Fact]
    public async Task Restored_or_promoted_cluster_whose_members_all_have_outdated_files_keeps_its_users()
    {
        await StartAsync(1, Old);
        await StartAsync(1, "{'prune': true, 'users': {'root': {'passwordFile': 'two'}}}");
        _cluster.Members.Clear();
        _cluster.Members.AddRange([4UL, 5UL]);

        await StartAsync(4, Old);
        await StartAsync(5, Old);
        var restarted = await StartAsync(4, Old);

        Assert.Equal((false, true), (_cluster.Auth.Users.ContainsKey("ci"), HasPassword("root", "2")));
        Assert.True(restarted.IsSuperseded);
    }

    [Fact]
    public async Task Member_that_waited_for_a_quorum_applies_the_file_that_it_has_by_then()
    {
        await StartAsync(1, Pruning);
        var waiting = _cluster.Launch(3, Edit(3, Old));
        Edit(3, Pruning);

        await waiting.StartAsync();

        Assert.Null(_cluster.Auth.FindUser("ci"));
    }

    [Fact]
    public async Task Earlier_file_that_is_pushed_and_withdrawn_brings_back_no_password()
    {
        const string WithoutPassword = "{'users': {'root': {'passwordFile': 'one'}, 'app': {}}}";
        Write("app", "removed");
        var running = await StartAsync(1, WithApp);
        var restarted = await StartAsync(2, WithoutPassword);

        foreach (var pushed in (string[])[WithoutPassword, WithApp, WithoutPassword])
        {
            Array.ForEach([1, 2], member => Edit(member, pushed));
            await restarted.RefreshAsync();
            await running.RefreshAsync();
        }

        Assert.False(HasPassword("app", "removed"));
    }

    [Fact]
    public async Task New_password_beside_an_earlier_file_applies_once_the_member_has_the_current_file()
    {
        await StartAsync(1, Old);
        await StartAsync(1, Pruning);
        Write("one", "fresh");

        await StartAsync(2, Old);
        Assert.True(HasPassword("root", "1"));

        await StartAsync(2, Pruning);
        Assert.True(HasPassword("root", "fresh"));
    }

    [Fact]
    public async Task Removal_of_the_only_member_with_the_current_file_is_reported_once_with_a_remedy()
    {
        var member = await StartAsync(1, Pruning);
        await StartAsync(3, Old);
        await member.RefreshAsync();
        Assert.False(_cluster.Log.Has(LogLevel.Warning, "no member has the current"));

        _cluster.Members.Remove(3);
        await member.RefreshAsync();
        await member.RefreshAsync();
        Assert.Single(_cluster.Log.Lines, line => line.Text.StartsWith("no member has", StringComparison.Ordinal));

        await StartAsync(1, "{'prune': true, 'users': {'root': {'passwordFile': 'one'}}, 'roles': {'empty': []}}");
        Assert.Null(_cluster.Auth.FindUser("ci"));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Password_can_be_changed_after_the_only_member_with_the_current_file_has_left(bool restarts)
    {
        var member = await StartAsync(1, Old);
        await StartAsync(3, Pruning);
        _cluster.Members.Remove(3);

        Write("one", "rotated");
        await (restarts ? StartAsync(1, Old) : member.RefreshAsync());

        Assert.True(HasPassword("root", "rotated"));
        Assert.Null(_cluster.Auth.FindUser("ci"));
    }

    [Fact]
    public async Task Password_file_that_a_running_member_can_no_longer_read_is_reported()
    {
        var member = await StartAsync(1, Old);
        File.Delete(Path.Combine(_dir.Path, "one"));

        await member.RefreshAsync();

        Assert.True(_cluster.Log.Has(LogLevel.Warning, "no such file"));
        Assert.True(HasPassword("root", "1"));
    }

    [Fact]
    public async Task Upgrade_with_an_unchanged_file_keeps_the_feature_level()
    {
        await UpgradeAsync();
        Assert.True(_cluster.Auth.Declarations.IsEmpty);
    }

    [Fact]
    public async Task First_change_after_an_upgrade_supersedes_the_files_of_the_running_members()
    {
        var running = await UpgradeAsync();
        await StartAsync(1, New);
        await running.RefreshAsync();

        await StartAsync(3, Old);

        Assert.True(HasPassword("root", "2"));
    }

    [Fact]
    public async Task First_pruning_file_deletes_a_user_whom_only_a_running_member_declared()
    {
        var running = await UpgradeAsync();
        await StartAsync(1, Pruning);
        await running.RefreshAsync();

        await StartAsync(3, Pruning);

        Assert.Null(_cluster.Auth.FindUser("ci"));
    }

    [Fact]
    public async Task Change_beside_an_older_member_is_applied_at_once_and_recorded_later()
    {
        _cluster.SupportsRecord = false;
        var stale = await StartAsync(3, Old);
        var current = await StartAsync(1, New);
        Write("two", "3");
        await current.RefreshAsync();
        Assert.True(HasPassword("root", "3"));

        _cluster.SupportsRecord = true;
        await stale.RefreshAsync();
        await current.RefreshAsync();
        await stale.RefreshAsync();
        await StartAsync(3, Old);

        Assert.True(HasPassword("root", "3"));
    }

    [Fact]
    public async Task First_change_while_a_member_is_down_warns_and_its_advice_undoes_that_members_old_file()
    {
        await UpgradeAsync();
        _cluster.SupportsRecord = false;
        Assert.DoesNotContain(_cluster.Log.Lines, line => line.Level == LogLevel.Warning);
        var running = await StartAsync(1, New);
        Assert.True(_cluster.Log.Has(LogLevel.Warning, "cannot record this change"));

        _cluster.SupportsRecord = true;
        await StartAsync(3, Old);
        await running.RefreshAsync();
        Assert.True(_cluster.Log.Has(LogLevel.Warning, "the record of auth files began with another member's"));

        await StartAsync(3, New);
        await StartAsync(1, New);
        Assert.True(HasPassword("root", "2"));
        Assert.False(_cluster.Log.Has(LogLevel.Warning, " a newer "));
    }

    [Fact]
    public async Task Narrowed_file_without_prune_warns_of_each_grant_that_is_left()
    {
        await StartAsync(1, """
            {'users': {'root': {}, 'ci': {'roles': ['root']}, 'gone': {}},
             'roles': {'r': [{'access': 'write', 'prefix': 'a'}], 'old': []}}
            """);
        await StartAsync(1, "{'users': {'root': {}, 'ci': {}}, 'roles': {'r': []}}");

        Assert.Equal(
            [
                "the cluster keeps the user gone", "the cluster keeps the role old", "the user ci keeps the role root",
                "the role r keeps the Write permission on the keys from a",
            ],
            _cluster.Log.Lines.Where(line => line.Level == LogLevel.Warning).Select(line => line.Text.Split(',')[0]));
    }

    [Theory]
    [InlineData("pw\n", "utf-8")]
    [InlineData("pw\r\n", "utf-8")]
    [InlineData("\uFEFFpw", "utf-8")]
    [InlineData("\uFEFFpw\r\n", "utf-16")]
    public async Task Password_file_as_an_editor_saves_it_gives_the_password(string text, string encoding)
    {
        await File.WriteAllBytesAsync(Path.Combine(_dir.Path, "app"), Encoding.GetEncoding(encoding).GetBytes(text));
        await StartAsync(1, WithApp);
        Assert.True(HasPassword("app", "pw"));
    }

    [Theory]
    [InlineData(0, -1, "no such file")]
    [InlineData(0, 0, "1 to 72 bytes")]
    [InlineData('x', 73, "1 to 72 bytes")]
    [InlineData(0xE4, 1, "UTF-8 text")]
    public async Task Unusable_password_file_keeps_auth_from_being_enabled_and_later_changes_nothing(
        int letter, int length, string reason)
    {
        var path = Path.Combine(_dir.Path, "app");
        await SpoilAsync();
        var refusal = await Assert.ThrowsAsync<ConfigException>(() => StartAsync(1, WithApp));
        Assert.Contains(reason, refusal.Message, StringComparison.Ordinal);
        Write("app", "first");
        await StartAsync(1, WithApp);

        await SpoilAsync();
        var member = await StartAsync(1, WithApp);
        await member.RefreshAsync();
        Assert.True(HasPassword("app", "first"));
        Assert.Single(_cluster.Log.Lines, line => line.Text.Contains(reason, StringComparison.Ordinal));

        Write("app", "second");
        await member.RefreshAsync();
        Assert.True(HasPassword("app", "second"));

        Task SpoilAsync()
        {
            File.Delete(path);
            return length < 0
                ? Task.CompletedTask
                : File.WriteAllBytesAsync(path, Enumerable.Repeat((byte)letter, length).ToArray());
        }
    }

    [Fact]
    public async Task Restored_snapshot_keeps_the_record_and_its_feature_level()
    {
        await StartAsync(1, Old);
        var (store, snapshot) = (_cluster.Store, Path.Combine(_dir.Path, "snapshot"));
        var state = new CapturedState(store.Store.View, store.Applier.CaptureState(), RaftConfiguration.Empty);
        using (var file = File.Create(snapshot))
        {
            BboltWriter.Plan(EtcdExport.Buckets(state, new Version(3, 6))).WriteTo(file);
        }

        var settings = MemberSettings.Alone(_dir.Path);
        await Restored.RestoreAsync(settings, snapshot, skipHashCheck: true);

        var paths = new ImportPaths(settings.DataDir, null);
        Assert.Equal(DeclareUsersRequest.Level, MetadataFile.Read(paths.Member)!.FeatureLevel);
        Assert.Equal(_cluster.Auth.Declarations, Restored.Read(paths).Applier.Auth.Declarations);
    }

    [Fact]
    public async Task Record_follows_the_schema_and_has_only_the_stored_hash_of_a_password()
    {
        await StartAsync(3, "{'users': {'root': {'passwordFile': 'one'}}, 'roles': {'r': []}}");

        // Later releases must compute the same digest, or a superseded file would pass for a changed one.
        var digest = Convert.FromHexString("9B13EACC8DBEBB6740112404269C67B5567A803E3EB0854EB8914877E45B23E3");
        var password = new Proto.PasswordHistory { User = "root" };
        password.Versions.Add(VersionOf(_cluster.Auth.Users["root"].PasswordHash.ToArray()));
        var expected = new Proto.DeclarationRecord
        {
            Files = { VersionOf(digest) },
            Passwords = { password },
            Users = { "root" },
            Roles = { "r" },
        };
        Assert.Equal(expected.ToByteArray(), _cluster.Auth.Declarations.ToArray());

        static Proto.DeclaredVersion VersionOf(byte[] fingerprint) => new()
        {
            Fingerprint = ByteString.CopyFrom(fingerprint),
            Members = { new Proto.DeclaringMember { Id = 3 } },
        };
    }

    /// <returns>Member 3, which now runs the old file under this release.</returns>
    private async Task<AuthFileSync> UpgradeAsync()
    {
        _cluster.SupportsRecord = false;
        await StartAsync(1, Old);
        _cluster.SupportsRecord = true;
        var running = await StartAsync(3, Old);
        await running.RefreshAsync();
        return running;
    }

    private Task<AuthFileSync> StartAsync(int member, string json)
        => _cluster.StartAsync((ulong)member, Edit(member, json));

    private string Edit(int member, string json) => Write($"auth-{member}.json", json.Replace('\'', '"'));

    private bool HasPassword(string user, string password)
        => Bcrypt.IsOf(_cluster.Auth.Users[user].PasswordHash, Encoding.UTF8.GetBytes(password));

    private string Write(string name, string text)
    {
        var path = Path.Combine(_dir.Path, name);
        File.WriteAllText(path, text);
        return path;
    }
}
