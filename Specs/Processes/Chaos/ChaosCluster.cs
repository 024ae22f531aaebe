using System.Collections.Immutable;
using System.Diagnostics;
using System.Globalization;
using System.Text.RegularExpressions;
using ActorEtcd.Host.Client.GrpcClient;
using ActorEtcd.Host.Protos.Etcdserverpb;
using ActorEtcd.Specs.Host.Support;
using ActorEtcd.Specs.Processes.Chaos.Faults;
using ActorEtcd.Specs.Processes.Chaos.Machines;
using ActorEtcd.Specs.Processes.Support;
using ActorEtcd.Specs.Support;

namespace ActorEtcd.Specs.Processes.Chaos;

/// <summary>
/// Member processes that reach each other, and are reached by clients, through this process; each with a disk that can
/// fail. A member has a place, which its successor takes when it is replaced.
/// </summary>
internal sealed class ChaosCluster : ProcessCluster
{
    public static readonly TimeSpan ElectionTimeout = TimeSpan.FromMilliseconds(500);

    /// <summary>Links are cut for up to a hundred election timeouts meanwhile, and again.</summary>
    public static readonly TimeSpan ReadyWithin = TimeSpan.FromSeconds(180);

    private static readonly TimeSpan StatusWithin = TimeSpan.FromSeconds(1);

    private static readonly string[] JoinRefusals = ["cannot fetch cluster info from peer urls", "error validating peerURLs"];

    private readonly MemberProcess[] _members;
    private readonly DiskFaults?[] _disks;
    private readonly TcpProxy[] _clientPorts;
    private readonly ChaosSettings _settings;
    private readonly ChaosTls? _tls;
    private readonly List<DiskFaults> _goneDisks = [];
    private readonly List<CpuQuota> _quotas = [];
    private readonly ImmutableDictionary<string, string> _variables;
    private volatile ImmutableList<MemberProcess> _guests = [];
    private int _made;

    private ChaosCluster(ChaosSettings settings)
    {
        _settings = settings;
        _variables = settings.MemberVariables.AddRange(settings.Machine?.Variables() ?? []);
        _members = new MemberProcess[settings.Members];
        _disks = new DiskFaults?[settings.Members];
        _clientPorts = new TcpProxy[settings.Members];
        _tls = settings.PeerTls || settings.ClientTls ? new ChaosTls(Root) : null;
        Links.Members = () => [.. _members, .. _guests];
        MemberSettings[] made = MemberSettings.Together(Enumerable.Range(0, settings.Members).Select(Make));
        for (int place = 0; place < made.Length; place++)
        {
            Put(place, made[place]);
        }
    }

    public IReadOnlyList<MemberProcess> Members => _members;

    public ChaosTls? ClientTls => _settings.ClientTls ? _tls : null;

    public string Urls => string.Join(',', _members.Select(static member => member.Settings.ClientUrl));

    /// <summary>The flags with which a tool reaches the cluster as root.</summary>
    public string[] ToolFlags => [$"--endpoints={Urls}", .. ClientTls?.EtcdctlArguments ?? []];

    public PeerLinks Links { get; } = new();

    public static async Task<ChaosCluster> StartAsync(ChaosSettings settings)
    {
        var cluster = new ChaosCluster(settings);
        await cluster.StartOrDisposeAsync(async () =>
        {
            await cluster.StartAllAsync();
            settings.Machine?.CheckOpenSslOf(cluster.Members[0]);
        });
        return cluster;
    }

    /// <summary>Connects past the proxy of the member's client port.</summary>
    public static Task<EtcdChannel> ConnectDirectlyAsync(MemberProcess member, TimeSpan within, CancellationToken stop)
        => EtcdChannel.ConnectAsync(
            "127.0.0.1", member.Settings.ListenClientPort, within, member.Settings.ClientTls, stop);

    /// <summary>A line of any present or former member that matches the pattern, or null.</summary>
    public string? Logged(string pattern) => Owned
        .SelectMany(static member => member.Log.Split('\n'))
        .FirstOrDefault(line => Regex.IsMatch(line, pattern));

    public DiskFaults? DiskOf(int place) => _disks[place];

    public TcpProxy ClientPortOf(int place) => _clientPorts[place];

    public void Start(int place)
    {
        _disks[place]?.Forget();
        _members[place].Start();
    }

    /// <summary>Starts the members that are not running and waits until all are ready.</summary>
    public async Task StartAllAsync()
    {
        for (int place = 0; place < _members.Length; place++)
        {
            if (!_members[place].IsRunning)
            {
                Start(place);
            }
        }

        await Task.WhenAll(_members.Select(member => member.WaitUntilReadyAsync(ReadyWithin)));
    }

    /// <summary>
    /// Starts a member, and retries while it exits because no peer is reachable or because a peer
    /// does not list it yet.
    /// </summary>
    /// <param name="isLearner">A learner serves no reads, but reports its status.</param>
    /// <param name="isForgiven">Whether a further exit code and last words are ones after which it is started again.</param>
    public async Task StartNewAsync(MemberProcess member, bool isLearner, Func<int, string, bool>? isForgiven = null)
    {
        long start = Stopwatch.GetTimestamp();
        while (true)
        {
            int place = Array.IndexOf(_members, member);
            (place >= 0 ? _disks[place] : null)?.Forget();
            member.Start();
            try
            {
                await (isLearner ? RespondsAsync(member) : member.WaitUntilReadyAsync(ReadyWithin));
                return;
            }
            catch (ServerExitedException) when (Stopwatch.GetElapsedTime(start) < ReadyWithin)
            {
                // Looked at below.
            }

            int exitCode = await member.WaitForExitAsync();
            string said = LastLaunchOf(member);
            if (!JoinRefusals.Any(refusal => said.Contains(refusal, StringComparison.Ordinal)) && isForgiven?.Invoke(exitCode, said) != true)
            {
                throw new ServerExitedException($"{member.Settings.Name} exited with {exitCode}\n{member.Log}");
            }
        }
    }

    /// <summary>Sends SIGKILL to the members at once. A power failure also discards unsynced writes; returns how many.</summary>
    public async Task<int> CrashAsync(IReadOnlyList<int> places, Random? powerLoss)
    {
        await Task.WhenAll(places.Where(place => _members[place].IsRunning).Select(place => _members[place].KillAsync()));
        return powerLoss == null ? 0 : places.Sum(place => _disks[place]?.LoseUnsynced(powerLoss) ?? 0);
    }

    /// <summary>The place of the member that calls itself leader of the newest term; null when none does.</summary>
    public async Task<int?> LeaderAsync()
    {
        StatusResponse?[] all = await Task.WhenAll(_members.Select(StatusAsync));
        return Enumerable.Range(0, all.Length)
            .Where(place => all[place] is { } status && status.Leader == status.Header.MemberId)
            .OrderByDescending(place => all[place]!.RaftTerm)
            .Select(place => (int?)place)
            .FirstOrDefault();
    }

    /// <summary>What the next member at the place will be started with; its links are open already.</summary>
    public MemberSettings MakeSuccessor(int place, IEnumerable<int> peers) => Joining(Make(place), peers.Select(peer => _members[peer]));

    /// <summary>Creates an extra member that gets no client traffic. It is not started, and its links are open.</summary>
    public MemberProcess MakeGuest()
    {
        int clientPort = FreePorts.Next();
        var guest = Own(SpecEnvironment.ServerUnderTest, Joining(Make($"guest-{_made}", clientPort, clientPort), _members));
        _guests = _guests.Add(guest);
        return guest;
    }

    /// <summary>Creates a second process of a member, with a copy of its directory and ports of its own. It dials over the member's links.</summary>
    public MemberProcess MakeClone(int place, string dataDir)
    {
        var clone = Own(SpecEnvironment.ServerUnderTest, _members[place].Settings with
        {
            DataDir = dataDir,
            ClientPort = FreePorts.Next(),
            PeerPort = FreePorts.Next(),
            ListenClientPort = 0,
            ListenPeerPort = 0,
            Environment = _variables,
        });
        _guests = _guests.Add(clone);
        return clone;
    }

    /// <summary>A guest or clone that has ended, or will not be started.</summary>
    public void Dismiss(MemberProcess guest)
    {
        _guests = _guests.Remove(guest);
        if (_members.All(member => member.Settings.Name != guest.Settings.Name))
        {
            Links.Forget(guest.Settings.Name);
        }
    }

    /// <summary>A member that has ended is reached at another peer URL from now on; its disk stays.</summary>
    public void Move(int place, int peerPort)
    {
        MemberProcess old = _members[place];
        Links.Forget(old.Settings.Name);
        Links.Listen(old.Settings.Name, peerPort, old.Settings.ListenPeerPort);
        Reconfigure(place, old.Settings with { PeerPort = peerPort });
    }

    /// <summary>A member that has ended gets other flags for its next start.</summary>
    public MemberProcess Reconfigure(int place, MemberSettings settings)
        => _members[place] = Own(SpecEnvironment.ServerUnderTest, settings);

    /// <summary>A member without a directory finds its peers by its flags, and exits if they say that the cluster is new.</summary>
    public void UpdateInitialCluster(int place) => Reconfigure(place, Joining(_members[place].Settings, _members.Where((_, peer) => peer != place)));

    /// <summary>The successor takes the place of a member that has ended.</summary>
    public void Replace(int place, MemberSettings successor)
    {
        Links.Forget(_members[place].Settings.Name);
        Directory.Delete(_members[place].Settings.DataDir, recursive: true);
        if (_disks[place] is { } disk)
        {
            // An active fault may still need this disk to undo its changes.
            _goneDisks.Add(disk);
        }

        Put(place, successor);
    }

    public void HealAll()
    {
        Links.HealAll();
        for (int place = 0; place < _members.Length; place++)
        {
            _disks[place]?.Heal();
            _clientPorts[place].Heal();
        }
    }

    protected override ValueTask ReleaseAsync()
    {
        _quotas.ForEach(static quota => quota.Dispose());
        Links.Dispose();
        _tls?.Dispose();
        foreach (TcpProxy port in _clientPorts)
        {
            port?.Dispose();
        }

        foreach (DiskFaults? disk in _disks.Concat(_goneDisks))
        {
            disk?.Dispose();
        }

        return ValueTask.CompletedTask;
    }

    private static async Task<StatusResponse?> StatusAsync(MemberProcess member)
    {
        if (!member.IsRunning)
        {
            return null;
        }

        try
        {
            using var timeout = new CancellationTokenSource(StatusWithin);
            await using EtcdChannel channel = await member.ConnectAsync(timeout.Token);
            return await channel.UnaryAsync(EtcdMethods.Status, new StatusRequest(), StatusWithin);
        }
        catch (Exception silent) when (silent is GrpcCallException or OperationCanceledException)
        {
            return null;
        }
    }

    private static Task RespondsAsync(MemberProcess member) => Poll.UntilAsync(
        $"{member.Settings.Name} to say how it is",
        ReadyWithin,
        async () => member.IsRunning
            ? await StatusAsync(member)
            : throw new ServerExitedException($"{member.Settings.Name} exited\n{member.Log}"));

    /// <summary>What it wrote since its last start.</summary>
    private static string LastLaunchOf(MemberProcess member) => member.Log[Math.Max(0, member.Log.LastIndexOf("--- start of", StringComparison.Ordinal))..];

    private static MemberSettings Joining(MemberSettings member, IEnumerable<MemberProcess> peers)
        => member.Joining(peers.Select(static peer => peer.Settings));

    /// <summary>Settings of a member that has never run; the client port of its place stays, the others are new.</summary>
    private MemberSettings Make(int place)
    {
        int clientPort = _settings.KeepsClientPorts && _members[place] is { } predecessor
            ? predecessor.Settings.ListenClientPort
            : FreePorts.Next();
        _clientPorts[place]?.Dispose();
        _clientPorts[place] = new TcpProxy(clientPort);
        return Make($"infra{place}{(_made >= _settings.Members ? $"-{_made}" : "")}", _clientPorts[place].Port, clientPort);
    }

    private MemberSettings Make(string name, int port, int clientPort)
    {
        _made++;
        int peerPort = FreePorts.Next();
        var settings = new MemberSettings
        {
            Name = name,
            DataDir = Path.Combine(Root, name + ".etcd"),
            ClientPort = port,
            ListenClientPort = clientPort,
            PeerPort = peerPort,
            ListenPeerPort = FreePorts.Next(),
            PeerScheme = _settings.PeerTls ? "https" : "http",
            InitialCluster = "",
            Environment = _variables,
            Launcher = MakeQuota()?.Launcher ?? [],
            Binary = () => _settings.Program,
            ClientTls = _settings.ClientTls ? _tls!.Options : null,
            TenantTls = ClientTls?.TenantOptions,
            ExtraArguments =
            [
                .. _settings.Machine?.Arguments ?? [], .. Arguments(), .. _settings.PeerTls ? _tls!.PeerArguments : [],
                .. _settings.ClientTls ? _tls!.ClientArguments : [],
            ],
        };
        Links.Listen(name, peerPort, settings.ListenPeerPort);
        return settings;
    }

    private CpuQuota? MakeQuota()
    {
        if (_settings.Machine?.Millicores is not { } millicores)
        {
            return null;
        }

        _quotas.Add(new CpuQuota(millicores));
        return _quotas[^1];
    }

    private void Put(int place, MemberSettings settings)
    {
        bool hasDisk = !_settings.UsesDefaults
            && DiskFaults.IsAvailable && SpecEnvironment.ServerUnderTest == ServerKind.ActorEtcd;
        _disks[place] = hasDisk ? new DiskFaults(Root, settings.Name, settings.DataDir) : null;
        _members[place] = Own(
            SpecEnvironment.ServerUnderTest,
            _disks[place] is { } disk
                ? settings with { Environment = _variables.AddRange(disk.Environment) }
                : settings);
    }

    /// <summary>Little log is kept behind a checkpoint; etcd 3.4 does not know all of it.</summary>
    private string[] Arguments()
    {
        if (_settings.UsesDefaults)
        {
            return [.. _settings.MemberArguments];
        }

        string count = _settings.SnapshotCount.ToString(CultureInfo.InvariantCulture);
        string[] common = ["--snapshot-count", count, "--heartbeat-interval", "50", "--election-timeout", "500", .. _settings.MemberArguments];
        return SpecEnvironment.ServerUnderTest == ServerKind.Etcd
            ? common
            :
            [
                .. common, "--snapshot-catchup-entries", "50", "--watch-progress-notify-interval", "500ms",
                .. _settings.LogFileBytes is { } bytes ? LogArguments(bytes) : [],
                .. _settings.HasPriorities ? [$"--leader-priority={_made % _settings.Members}"] : Array.Empty<string>(),
            ];
    }

    private string[] LogArguments(int bytes)
    {
        string file = Path.Combine(Root, "log-files.conf");
        if (!File.Exists(file))
        {
            File.WriteAllText(file, string.Create(CultureInfo.InvariantCulture, $"akka.persistence.journal.etcd-wal.segment-bytes = {bytes}"));
        }

        return ["--hocon-file", file];
    }
}
