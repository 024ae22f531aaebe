using System.Collections.Immutable;
using ActorEtcd.Host.Backup.Format;
using ActorEtcd.Host.Backup.Reading;
using ActorEtcd.Host.Client.GrpcClient;
using ActorEtcd.Host.Protos.Etcdserverpb;
using ActorEtcd.Host.Tools.Recovery.Planning;
using ActorEtcd.Specs.Host.Member.Import;
using ActorEtcd.Specs.Host.Support;
using ActorEtcd.Specs.Host.Tools.Recovery;
using ActorEtcd.Specs.Host.Tools.Restore;
using ActorEtcd.Specs.Processes.Host.Cluster;
using ActorEtcd.Specs.Processes.Host.Member.Standby;
using ActorEtcd.Specs.Processes.Support;
using ActorEtcd.Specs.Support;
using Google.Protobuf;
using Xunit;

namespace ActorEtcd.Specs.Processes.Chaos.Disasters;

/// <summary>Takes real members through every <see cref="Era"/>, and keeps what a disaster could leave.</summary>
internal sealed class ClusterLife(string root, Random random)
{
    private const int LogFileBytes = 64 << 10;

    private readonly List<Remnant> _remnants = [];
    private ImmutableDictionary<string, long> _acknowledged = [];
    private ImmutableDictionary<string, long> _archived = [];

    /// <summary>A moment of production, after which its clients kept writing until the members failed.</summary>
    public (DateTimeOffset Time, long Revision) BeforeMistake { get; private set; }

    /// <summary>The directories after a CORRUPT alarm, which names the member of the first.</summary>
    public string[] Alarmed { get; private set; } = [];

    /// <summary>A snapshot of production's standby, and later its directory.</summary>
    public List<Remnant> Standbys { get; } = [];

    /// <summary>The address of one of production's members.</summary>
    public string PeerUrl { get; private set; } = "";

    private string Archive => Path.Combine(root, "backup");

    public async Task<List<Remnant>> RunAsync(int seed)
    {
        await using var cluster = await ChaosCluster.StartAsync(new ChaosSettings
        {
            Seed = seed,
            Length = TimeSpan.Zero,
            SnapshotCount = random.Next(8, 30),
            LogFileBytes = LogFileBytes,
            MemberArguments = ["--backup-url", Archive],
        });
        PeerUrl = cluster.Members[0].Settings.PeerUrl;
        var night = await RunAndCrashAsync(cluster, Era.Early);
        var early = _acknowledged;
        var last = await RunAndCrashAsync(cluster, Era.Production);
        var production = _acknowledged;

        Func<Task>[] accidents = [CopyAsync, RevertAsync, () => RecoverAsync(Era.Recovered, "--replacement")];
        random.Shuffle(accidents);
        foreach (var accident in accidents)
        {
            await accident();
        }

        await RecoverAsync(Era.Rehearsal, "--copy");
        await RaiseAlarmAsync(cluster);
        return _remnants;

        async Task CopyAsync()
        {
            var place = random.Next(night.Length);
            var settings = MemberSettings.Alone(root, cluster.Members[place].Settings.Name);
            await DirectoryCopy.MakeAsync(night[place].Path, settings.DataDir);
            _acknowledged = night[place].Holds;
            await RunAloneAsync(settings, Era.Staging, "--force-new-cluster");
        }

        async Task RevertAsync()
        {
            foreach (var (member, copy) in cluster.Members.Zip(night))
            {
                Directory.Delete(member.Settings.DataDir, recursive: true);
                await DirectoryCopy.MakeAsync(copy.Path, member.Settings.DataDir);
            }

            _acknowledged = early;
            await RunAndCrashAsync(cluster, Era.Reverted);
        }

        async Task RecoverAsync(Era era, string purpose)
        {
            var settings = MemberSettings.Alone(root, $"{era}");
            var sources = last.Select(static remnant => $"--from={remnant.Path}");
            string[] flags = ["--yes", purpose, .. BackupTool.FlagsOf(settings)];
            (await RecoverTool.RunAsync([.. sources, .. flags])).Succeeded();
            _acknowledged = production;
            await RunAloneAsync(settings, era);
        }
    }

    private static PutRequest Put(string key)
        => new() { Key = ByteString.CopyFromUtf8(key), Value = ByteString.CopyFromUtf8(key) };

    /// <summary>One member fails early, and the last one gets a write that it may be unable to commit.</summary>
    private async Task<Remnant[]> RunAndCrashAsync(ChaosCluster cluster, Era era)
    {
        int[] order = [0, 1, 2];
        random.Shuffle(order);

        // Two members elect a leader, which replaces any tail of the third.
        var quorum = order[..2].Where(place => !cluster.Members[place].IsRunning).ToList();
        quorum.ForEach(cluster.Start);
        await Task.WhenAll(quorum.Select(at => cluster.Members[at].WaitUntilReadyAsync(ChaosCluster.ReadyWithin)));
        await cluster.StartAllAsync();

        random.Shuffle(order);
        var kept = new Remnant[order.Length];
        await WriteAsync(cluster.Members[order[0]], era);
        await SaveSnapshotAsync(order[0]);
        await CrashAsync(order[0], isQuorum: false);

        await using var standby = era == Era.Production ? await StandbyOfAsync(cluster.Members[order[1]]) : null;
        if (standby is not null)
        {
            await standby.StartAndWaitAsync();
            await standby.AssertFollowsAsync(cluster.Members[order[1]]);
            var file = await standby.SaveSnapshotAsync(root);
            Standbys.Add(new Remnant(file, SourceKind.Snapshot, _acknowledged) { IsStandby = true });
            await WriteAndArchiveAsync(cluster.Members[order[1]], era);
            BeforeMistake = (DateTimeOffset.UtcNow, _acknowledged.Values.Max());
        }

        await WriteAndArchiveAsync(cluster.Members[order[1]], era);
        var leader = await cluster.LeaderAsync() ?? order[1];
        await WriteAsync(cluster.Members[leader], era);
        await SaveSnapshotAsync(leader);
        if (standby is not null)
        {
            await standby.AssertFollowsAsync(cluster.Members[leader]);
            await standby.TerminateAsync();
            Standbys.Add(new(standby.Settings.DataDir, SourceKind.Directory, _acknowledged) { IsStandby = true });
        }

        await CrashAsync(order[1..].Single(place => place != leader), isQuorum: true);
        await using (var channel = await cluster.Members[leader].ConnectAsync())
        {
            await Assert.ThrowsAsync<GrpcCallException>(async () =>
                await channel.UnaryAsync(EtcdMethods.Put, Put($"{era}/tail"), ChaosCluster.ElectionTimeout));
        }

        await CrashAsync(leader, isQuorum: true);
        await KeepAsync(Archive, SourceKind.Timeline, _archived);
        return kept;

        async Task SaveSnapshotAsync(int place) => _remnants.Add(
            new Remnant(await cluster.Members[place].SaveSnapshotAsync(root), SourceKind.Snapshot, _acknowledged));

        // A member that the quorum did not need may apply entries before it has written them.
        async Task CrashAsync(int place, bool isQuorum)
        {
            await (isQuorum ? cluster.CrashAsync([place], random) : cluster.Members[place].TerminateAsync());
            kept[place] = await KeepAsync(cluster.Members[place].Settings.DataDir, SourceKind.Directory, _acknowledged);
        }
    }

    /// <summary>It will lack the night's revisions, and have a role that the member which has failed lacks.</summary>
    private async Task<ActorEtcdProcess> StandbyOfAsync(MemberProcess source)
    {
        var role = new AuthRoleAddRequest { Name = $"{Era.Production}/role" };
        await using var channel = await source.ConnectAsync();
        await channel.OnceAsync(AuthMethods.RoleAdd, role, "etcdserver: role name already exists");
        var revision = _acknowledged.Values.Max();
        await channel.OnceAsync(
            EtcdMethods.Compact,
            new CompactionRequest { Revision = revision },
            "etcdserver: mvcc: required revision has been compacted");
        _acknowledged = _acknowledged.Add(role.Name, (await source.AllAsync()).Header.Revision + 1);
        return await AloneAsync(MemberSettings.Alone(root, "standby"), ["--standby-of", source.Endpoint]);
    }

    private async Task RaiseAlarmAsync(ChaosCluster cluster)
    {
        await cluster.StartAllAsync();
        var members = cluster.Members.OrderBy(_ => random.Next()).ToList();
        var id = (await members[0].CallAsync(EtcdMethods.Status, new StatusRequest())).Header.MemberId;
        var activate = AlarmRequest.Types.AlarmAction.Activate;
        await members[0].CallAsync(
            EtcdMethods.Alarm, new AlarmRequest { Action = activate, MemberID = id, Alarm = AlarmType.Corrupt });
        Alarmed = [.. members.Select(member => Path.Combine(root, $"alarmed-{member.Settings.Name}"))];
        foreach (var (member, copy) in members.Zip(Alarmed))
        {
            await member.TerminateAsync();
            await DirectoryCopy.MakeAsync(member.Settings.DataDir, copy);
        }
    }

    private async Task<ActorEtcdProcess> AloneAsync(MemberSettings settings, string[] flags)
    {
        var hocon = Path.Combine(root, "small-wal.conf");
        await File.WriteAllTextAsync(hocon, $"akka.persistence.journal.etcd-wal.segment-bytes = {LogFileBytes}");
        return new ActorEtcdProcess(settings with { ExtraArguments = ["--hocon-file", hocon, .. flags] });
    }

    private async Task RunAloneAsync(MemberSettings settings, Era era, params string[] flags)
    {
        await using var member = await AloneAsync(settings, ["--backup-url", Archive, .. flags]);
        await member.StartAndWaitAsync();

        // Enough to overtake production.
        await WriteAsync(member, era, atLeast: 40);
        await WriteAndArchiveAsync(member, era);
        await member.KillAsync();
        await KeepAsync(settings.DataDir, SourceKind.Directory, _acknowledged);
        await KeepAsync(Archive, SourceKind.Timeline, _archived);
    }

    private async Task WriteAsync(MemberProcess member, Era era, int atLeast = 1)
    {
        for (var left = atLeast + random.Next(10); left > 0; left--)
        {
            var key = $"{era}/{_acknowledged.Count}";
            _acknowledged = _acknowledged.Add(key, (await member.CallAsync(EtcdMethods.Put, Put(key))).Header.Revision);
        }
    }

    private async Task WriteAndArchiveAsync(MemberProcess member, Era era)
    {
        var start = DateTimeOffset.UtcNow;
        await WriteAsync(member, era);
        using var archive = BackupArchive.Open(Archive, keyFile: null);
        await Poll.UntilAsync($"the backup of {era}", ChaosCluster.ReadyWithin, async () =>
            (await BackupCatalog.ReadAsync(archive, CancellationToken.None)).Timelines
                .SelectMany(static timeline => timeline.Ranges)
                .Any(range => range.Last.Time >= start && range.Last.Revision >= _acknowledged.Values.Max()));
        _archived = _archived.SetItems(_acknowledged);
    }

    private async Task<Remnant> KeepAsync(string path, SourceKind kind, ImmutableDictionary<string, long> holds)
    {
        var era = _acknowledged.Keys.Max(Remnant.EraOf);
        var remnant = new Remnant(Path.Combine(root, $"{era}-{Path.GetFileName(path)}"), kind, holds);
        await DirectoryCopy.MakeAsync(path, remnant.Path);
        _remnants.Add(remnant);
        return remnant;
    }
}
