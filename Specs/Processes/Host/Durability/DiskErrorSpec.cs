using ActorEtcd.Host.Client.GrpcClient;
using ActorEtcd.Host.Protos.Etcdserverpb;
using ActorEtcd.Specs.Processes.Chaos.Faults;
using ActorEtcd.Specs.Processes.Support;
using ActorEtcd.Specs.Support;
using Xunit;
using Xunit.Abstractions;
using static ActorEtcd.Specs.Processes.Host.Durability.Workload;

namespace ActorEtcd.Specs.Processes.Host.Durability;

/// <summary>
/// Fails each write, fsync, rename, fallocate and ftruncate of a scenario in turn; the short form takes a seeded sample. A power
/// failure follows, which loses whatever a failed fsync covered.
/// </summary>
public sealed class DiskErrorSpec(ITestOutputHelper output) : IDisposable
{
    private const int InputOutput = 5;
    private const int NoSpace = 28;
    private const int WalFileBytes = 256 << 10;
    private const int ValueBytes = 40_000;

    private readonly TempDir _dir = new();

    public void Dispose() => _dir.Dispose();

    [DiskFaultsFact]
    public Task Server_with_an_io_error_at_any_call_loses_no_acknowledged_write() => ServerAsync(InputOutput, sample: 4);

    [DiskFaultsFact]
    [Trait("Category", "Long")]
    public Task Server_with_no_space_at_any_call_loses_no_acknowledged_write() => ServerAsync(NoSpace, sample: 2);

    [DiskFaultsFact]
    public async Task Follower_with_an_io_error_while_it_installs_a_snapshot_catches_up()
    {
        var data = Path.Combine(_dir.Path, "m2");
        using var disk = new DiskFaults(_dir.Path, "m2", data);
        var members = ClusterOf(Enumerable.Range(0, 3).Select(place => MemberSettings.Alone(_dir.Path, $"m{place}") with
        {
            ExtraArguments = [.. ScaledTo(WalFileBytes, _dir), "--snapshot-catchup-entries", "1"],
            Environment = place == 2 ? disk.Environment : new Dictionary<string, string>(),
        }));
        await using MemberProcess healthy = members[0], other = members[1], follower = members[2];
        await Task.WhenAll(members.Select(static member => member.StartAndWaitAsync()));
        var client = new Workload();
        await EachCallAsync(sample: 1, async call =>
        {
            await follower.TerminateAsync();
            for (var i = 0; i < 6; i++)
            {
                await client.PutEventuallyAsync(healthy, $"{i % 2}", ValueBytes);
            }

            await CompactAsync(healthy);
            await Task.WhenAll(members[..2].Select(static member => CallAsync(member, EtcdMethods.Defragment, new DefragmentRequest())));
            disk.Forget();
            disk.FailCall(call, InputOutput);
            return await SurviveAsync(follower, disk, client, InputOutput, () => client.VerifyAsync(follower));
        });
        Assert.Contains("segments of the checkpoint at", follower.Log, StringComparison.Ordinal);
    }

    [DiskFaultsFact]
    [Trait("Category", "Long")]
    public async Task Conversion_with_an_io_error_at_any_call_is_finished_by_the_next_start()
    {
        var client = new Workload();
        await using var etcd = new EtcdProcess(MemberSettings.Alone(_dir.Path));
        await etcd.StartAndWaitAsync();
        await client.PutAsync(etcd, "from etcd");
        await etcd.TerminateAsync();
        await OnFreshDisksAsync(sample: 1, InputOutput, async (root, disk) =>
        {
            foreach (var file in Directory.GetFiles(etcd.Settings.DataDir, "*", SearchOption.AllDirectories))
            {
                var copy = Path.Combine(root, "data", Path.GetRelativePath(etcd.Settings.DataDir, file));
                Directory.CreateDirectory(Path.GetDirectoryName(copy)!);
                File.Copy(file, copy);
            }

            await using var member = new ActorEtcdProcess(etcd.Settings with { DataDir = $"{root}/data", Environment = disk.Environment });
            return await SurviveAsync(member, disk, client, InputOutput, static () => Task.CompletedTask);
        });
    }

    [DiskFaultsFact]
    public async Task Snapshot_save_restore_and_backup_with_an_io_error_at_any_call_fail_and_can_be_repeated()
    {
        var client = new Workload();
        var snapshot = $"{_dir.Path}/snapshot.db";
        await using var source = new ActorEtcdProcess(MemberSettings.Alone(_dir.Path) with { ExtraArguments = ScaledTo(WalFileBytes, _dir) });
        await source.StartAndWaitAsync();
        await client.PutAsync(source, "key", ValueBytes);
        await OnFreshDisksAsync(sample: 1, InputOutput, async (root, disk) =>
        {
            var calls = await RepeatToolAsync(disk, "3", ["ctl", "--endpoints", source.Endpoint, "snapshot", "save", $"{root}/saved.db"]);
            var saved = await File.ReadAllBytesAsync($"{root}/saved.db");
            Assert.Equal(saved[^32..], System.Security.Cryptography.SHA256.HashData(saved.AsSpan(..^32)));
            await File.WriteAllBytesAsync(snapshot, saved);
            return calls;
        });
        await source.TerminateAsync();

        await CopiesAsync("3", (copy, wal) => [.. Restore(snapshot, copy), "--wal-dir", wal]);
        await CopiesAsync("2", (copy, wal) => ["ctl", "backup", "--data-dir", source.Settings.DataDir, "--backup-dir", copy.DataDir, "--backup-wal-dir", wal]);

        Task CopiesAsync(string api, Func<MemberSettings, string, string[]> command) => OnFreshDisksAsync(sample: 1, InputOutput, async (root, disk) =>
        {
            await using var copy = new ActorEtcdProcess(source.Settings with { DataDir = $"{root}/data", ExtraArguments = ["--wal-dir", $"{root}/wal"] });
            var calls = await RepeatToolAsync(disk, api, command(copy.Settings, $"{root}/wal"));
            copy.Start();
            await client.VerifyAsync(copy);
            return calls;
        });
    }

    [DiskFaultsFact]
    public async Task Recovery_from_a_wal_whose_end_cannot_be_read_reports_the_damage()
    {
        var settings = MemberSettings.Alone(_dir.Path) with { ExtraArguments = ScaledTo(WalFileBytes, _dir) };
        await using var member = new ActorEtcdProcess(settings);
        await member.StartAndWaitAsync();
        await new Workload().PutAsync(member, "key", ValueBytes);
        await member.KillAsync();
        using var disk = new DiskFaults(_dir.Path, "wal", $"{settings.DataDir}/member/wal");
        string[] recover = ["recover", "--from", settings.DataDir, "--yes", "--data-dir", $"{_dir.Path}/recovered"];

        var (exitCode, errors) =
            await RunToolAsync(recover, [.. disk.Environment, new("DISK_FAULTS_BAD_FROM", $"{ValueBytes / 2}")]);

        Assert.True(exitCode == 1 && errors.Contains("cannot be read", StringComparison.Ordinal), errors);
        (exitCode, errors) = await RunToolAsync(recover, [.. disk.Environment]);
        Assert.True(exitCode == 0, errors);
    }

    private static async Task KillIfRunningAsync(MemberProcess member)
    {
        try
        {
            await member.KillAsync();
        }
        catch (ServerExitedException)
        {
            Assert.True(await member.WaitForExitAsync() == 1, $"it crashed or reported success\n{member.LogTail}");
        }
    }

    /// <summary>First start with generated certificates, puts, WAL rotation, checkpoints, compaction and defragmentation.</summary>
    private Task ServerAsync(int errno, int sample) => OnFreshDisksAsync(sample, errno, async (root, disk) =>
    {
        var client = new Workload();
        var settings = MemberSettings.Alone(root) with { PeerScheme = "https", Environment = disk.Environment };
        await using var member = new ActorEtcdProcess(settings with
        {
            InitialCluster = $"{settings.Name}={settings.PeerUrl}",
            ExtraArguments = [.. ScaledTo(WalFileBytes, _dir), "--peer-auto-tls"],
        });
        return await SurviveAsync(member, disk, client, errno, async () =>
        {
            for (var i = 0; i < 10; i++)
            {
                await client.PutAsync(member, $"{i % 7}", 30_000);
            }

            await client.DeleteAsync(member, "4");
            await CompactAsync(member);
            await CallAsync(member, EtcdMethods.Defragment, new DefragmentRequest());
            await client.PutAsync(member, "last");
        });
    });

    private async Task<int> SurviveAsync(MemberProcess member, DiskFaults disk, Workload client, int errno, Func<Task> work)
    {
        try
        {
            await member.StartAndWaitAsync();
            await work();
        }
        catch (Exception failure) when (disk.FailedCall.Length > 0 && failure is not (Xunit.Sdk.XunitException or TimeoutException))
        {
            // It may stop or refuse, but neither hang nor serve wrong data.
        }

        if (errno == InputOutput && disk.FailedCall.EndsWith(".wal", StringComparison.Ordinal))
        {
            await member.WaitForExitAsync();
        }

        await KillIfRunningAsync(member);
        var calls = EndFault(disk);

        // This start still sees what never reached the disk, and builds on it.
        await member.StartAndWaitAsync();
        await client.PutEventuallyAsync(member, "after the fault");
        await member.KillAsync();
        disk.LoseUnsynced(LosingAll.Instance);
        disk.Forget();
        member.Start();
        await client.VerifyAsync(member);
        Assert.Empty(Directory.GetDirectories($"{member.Settings.DataDir}/member", "damaged-*"));
        return calls;
    }

    private async Task<int> RepeatToolAsync(DiskFaults disk, string api, string[] arguments)
    {
        var environment = disk.Environment.Append(new("ETCDCTL_API", api)).ToArray();
        var (exitCode, errors) = await RunToolAsync(arguments, environment);
        var failed = disk.FailedCall;
        var calls = EndFault(disk);
        if (exitCode == 0)
        {
            // These hold no data.
            Assert.Matches(@"^$|/LOCK$|/next\.tmp$", failed);
        }
        else
        {
            Assert.True(exitCode < 128 && errors.Contains("input/output error", StringComparison.OrdinalIgnoreCase), $"exit code {exitCode}: {errors}");
            (exitCode, errors) = await RunToolAsync(arguments, environment);
            Assert.True(exitCode == 0, $"the second attempt failed: {errors}");
        }

        disk.LoseUnsynced(LosingAll.Instance);
        return calls;
    }

    private int EndFault(DiskFaults disk)
    {
        var calls = disk.Calls;
        output.WriteLine($"  {calls} calls; failed: {disk.FailedCall}");
        disk.FailCall(0, 0);
        return calls;
    }

    private Task OnFreshDisksAsync(int sample, int errno, Func<string, DiskFaults, Task<int>> scenario) => EachCallAsync(sample, async call =>
    {
        using var dir = new TempDir();
        var root = Directory.CreateDirectory(Path.Combine(dir.Path, "volume")).FullName;
        using var disk = new DiskFaults(dir.Path, "volume", root);
        disk.FailCall(call, errno);
        return await scenario(root, disk);
    });

    /// <param name="scenario">Runs with the given call failing, or none for 0, and returns how many calls it made.</param>
    private async Task EachCallAsync(int sample, Func<int, Task<int>> scenario)
    {
        var seed = SpecEnvironment.NextSeed();
        var calls = Enumerable.Range(1, await scenario(0)).ToArray();
        Assert.NotEmpty(calls);
        new Random(seed).Shuffle(calls);
        List<string> failures = [];
        foreach (var call in calls.Take(SpecEnvironment.Length(sample, calls.Length)))
        {
            output.WriteLine($"call {call}");
            if (await Record.ExceptionAsync(() => scenario(call)) is { } failure)
            {
                failures.Add($"seed {seed}, call {call}: {failure}");
            }
        }

        Assert.True(failures.Count == 0, string.Join('\n', failures));
    }
}
