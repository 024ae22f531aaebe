using System.Text;
using ActorEtcd.Apply;
using ActorEtcd.Host.Member.Import;
using ActorEtcd.Host.Tools.Restore;
using ActorEtcd.Log;
using ActorEtcd.Members;
using ActorEtcd.Messages;
using ActorEtcd.Persistence.DataDir;
using ActorEtcd.Persistence.Import;
using ActorEtcd.Specs.Actors.Apply;
using ActorEtcd.Specs.Host.Tools.Restore;
using ActorEtcd.Specs.Support;
using ActorEtcd.Store;
using Xunit;
using static ActorEtcd.Specs.Host.Tools.Recovery.RecoverTool;

namespace ActorEtcd.Specs.Host.Tools.Recovery;

/// <summary>
/// Directories of a cluster of three, whose checkpoints claim the same position. Each is written as the commands in its
/// checkpoint, and after a bar those in its log. A digit raises a CORRUPT alarm for that member, and a lower-case
/// letter is the value of a put. See <see cref="CommandOf"/> for the others.
/// </summary>
public sealed class DivergedSourceSpec : IDisposable
{
    private const long CheckpointIndex = 9;

    private readonly TempDir _dir = new();

    public void Dispose() => _dir.Dispose();

    [Theory]
    [InlineData("x|1 a|1", "m2", "m1")]
    [InlineData("x1| a1|", "m2", "m1")]
    [InlineData("x| a|1", "m2", "m1")]
    [InlineData("a|1D a|1", "m1", "")]
    [InlineData("a|FN", "m1", "")]
    [InlineData("x| a| a|", "m2", "m1")]
    [InlineData("a| a| aR|", "m1", "m3")]
    [InlineData("ba| baC|", "m1", "")]
    public async Task Member_that_an_alarm_or_a_quorum_contradicts_is_passed_over(
        string members, string chosen, string damaged)
    {
        var result = await RunAsync([.. Directories(members), "-wjson", "--yes", "--data-dir", At("new")]);
        result.Succeeded();
        Assert.Equal(At(chosen), result.Report().GetProperty("chosen").GetString());
        Assert.Equal(damaged, DamagedIn(result));
        Assert.True(Read(At("new")).View.TryGet(Bytes.FromUtf8("key"), 0, out var record));
        Assert.Equal("a", Encoding.UTF8.GetString(KeyValue.Parse(record.Span).Value));
    }

    [Theory]
    [InlineData("x|1", "m1")]
    [InlineData("x|1R a|1", "m1")]
    [InlineData("x|0", "m1")]
    [InlineData("x| a|", "m1 m2")]
    public async Task Furthest_member_that_may_have_diverged_needs_an_accepted_loss(string members, string damaged)
    {
        string[] flags = [.. Directories(members), "-wjson"];
        var refusal = await RunAsync(flags);
        refusal.Failed("is damaged");
        Assert.Equal(damaged, DamagedIn(refusal));
        Assert.Equal(members.Split(' ').Length, refusal.Report().GetProperty("candidates").GetArrayLength());
        (await RunAsync([.. flags, "--choose", At("m1")])).Failed("is damaged");
        (await RunAsync([.. flags, "--choose", At("m1"), "--accept-loss"])).Succeeded();
    }

    [Fact]
    public async Task Two_copies_of_one_member_are_no_quorum()
    {
        string[] flags = [.. Directories("x| a|"), WriteDirectory("copy", member: 1, "x|")];
        (await RunAsync(flags)).Failed("is damaged");
    }

    [Theory]
    [InlineData('1', true)]
    [InlineData('2', false)]
    public async Task Timeline_is_damaged_if_the_alarm_names_the_uploader_of_its_base(char alarm, bool isDamaged)
    {
        using var backup = new ScriptedBackup(_dir.Path);
        await backup.CheckpointAsync();
        await backup.UploadAsync(CommandOf('a'), CommandOf(alarm));
        Assert.Equal(isDamaged, DamagedIn(await RunAsync("--from", _dir.Path, "-wjson")) == backup.Timeline);
    }

    [Theory]
    [InlineData('2', "db")]
    [InlineData('F', "")]
    public async Task Snapshot_is_damaged_by_any_corrupt_alarm_but_a_fence(char alarm, string damaged)
    {
        var store = new AppliedStore();
        store.Apply(CommandOf('a'), CommandOf(alarm));
        var state = new RestoredState(store.Applier, new(BackupPositions.Of(store.Applier, store.Index, 3), default));
        SnapshotExport.Write(state, At("db"), new(3, 6, 0), new(static _ => { }), CancellationToken.None);
        Assert.Equal(damaged, DamagedIn(await RunAsync("--from", At("db"), "-wjson")));
    }

    [Theory]
    [InlineData(LostLogFile.Outdated, 2, false, "outdated")]
    [InlineData(LostLogFile.Outdated, 1, false, "damaged")]
    [InlineData(LostLogFile.Outdated, 2, true, "damaged")]
    [InlineData("its data directory was empty", 2, false, "damaged")]
    public async Task Directory_in_log_recovery_is_damaged_unless_it_is_only_an_older_copy(
        string reason, long term, bool hasQuarantine, string status)
    {
        var source = WriteDirectory("m1", member: 1, "a|b", term);
        await File.WriteAllTextAsync(At($"m1/member/{LostLogFile.FileName}"), $"0\n{reason}\n");
        Directory.CreateDirectory(At(hasQuarantine ? "m1/member/damaged-1" : "m1/member"));
        var result = await RunAsync(source, "-wjson", "--yes", "--data-dir", At("new"));
        Assert.Equal(status, result.Report().GetProperty("sources")[0].GetProperty("status").GetString());
        Assert.Equal(status == "outdated", result.ExitCode == 0);
    }

    private static string DamagedIn(EtcdctlResult result) => string.Join(' ', result.Report()
        .GetProperty("sources").EnumerateArray()
        .Where(static source => source.GetProperty("status").ValueEquals("damaged"))
        .Select(static source => Path.GetFileName(source.GetProperty("name").GetString())));

    private static RaftCommand CommandOf(char sign) => sign switch
    {
        >= '0' and <= '9' => new AlarmRequest(AlarmAction.Activate, new((ulong)(sign - '0')), AlarmType.Corrupt),
        'C' => new CompactionRequest(3),
        'D' => new AlarmRequest(AlarmAction.Deactivate, new(1), AlarmType.Corrupt),
        'F' => new AlarmRequest(AlarmAction.Activate, new(AlarmMember.FenceMarker), AlarmType.Corrupt),
        'N' => new AlarmRequest(AlarmAction.Activate, new(1), AlarmType.NoSpace),
        'R' => new AuthRequest.RoleAdd("role"),
        _ => AppliedStore.Put("key", $"{sign}"),
    };

    private static LogEntry[] EntriesOf(string commands, long first, long term = 1) =>
    [
        .. commands.Select((sign, at) =>
            new LogEntry(first + at, term, EntryKind.Command, CommandCodec.Encode(1, CommandOf(sign), null))),
    ];

    private string At(string name) => Path.Combine(_dir.Path, name);

    private string[] Directories(string members)
        => [.. members.Split(' ').Select((commands, at) => WriteDirectory($"m{at + 1}", (ulong)at + 1, commands))];

    /// <returns>The flag that gives it as a source.</returns>
    private string WriteDirectory(string name, ulong member, string commands, long term = 1)
    {
        MemberImport.Create(new ImportPaths(At(name), null), Build, static _ => { });
        return $"--from={At(name)}";

        MemberSeed Build(StateImport import)
        {
            var members = MemberTable.Of(7, [
                new(new(1), "m1", ["http://127.0.0.1:1"], []),
                new(new(2), "m2", ["http://127.0.0.1:2"], []),
                new(new(3), "m3", ["http://127.0.0.1:3"], []),
            ]);
            var applier = import.Open(StoreManifest.Empty, AppliedStore.EmptyState, RaftConfiguration.Empty);
            StateImport.Apply(applier, EntriesOf(commands.Split('|')[0], first: 1));
            return MemberSeed.OfNewCluster(new(member), name, members, applier, revisionBump: 0) with
            {
                Members = members,
                Index = CheckpointIndex,
                Uncommitted = [.. EntriesOf(commands.Split('|')[1], CheckpointIndex + 1, term)],
            };
        }
    }
}
