using ActorEtcd.Client;
using ActorEtcd.Host.Member.Backup;
using ActorEtcd.Host.Member.Lifecycle;
using ActorEtcd.Host.Member.Runtime.Launching;
using ActorEtcd.Host.Member.Standby;
using ActorEtcd.Host.Member.Transport;
using ActorEtcd.Members;
using ActorEtcd.Messages;
using ActorEtcd.Persistence;
using ActorEtcd.Persistence.DataDir;
using ActorEtcd.Persistence.Files;
using ActorEtcd.Persistence.Journal;
using ActorEtcd.Persistence.Serialization;
using Akka.Actor;

namespace ActorEtcd.Host.Member.Runtime;

/// <summary>
/// One member, in a server or in an application. It holds what lasts as long as the actor system (identity, data directory, peer
/// addresses) and runs the node as a sequence of <see cref="MemberLaunch"/>s, each of which starts after the previous one has stopped.
/// <code>
/// OpenAsync      before the actor system exists, because remoting needs the identity
/// Run            starts the node; the host is notified of the outcome
/// Restart        stops it, inspects the data directory again and starts it
/// Recover        stops it, quarantines its data and starts it, to recover from the peers
/// DrainAsync     transfers leadership and closes the client listeners
/// StopAsync      stops the node and releases the data directory
/// </code>
/// </summary>
internal sealed class MemberRuntime : ILaunchOwner, IFatalHandler, IAsyncDisposable
{
    private readonly Lock _gate = new();
    private ActorSystem? _system;
    private IMemberHost? _host;
    private volatile MemberLaunch? _launch;
    private volatile string? _permanentFailure;
    private bool _isStopping;

    private MemberRuntime(MemberSettings settings, MemberLog log, MemberStart start)
    {
        Settings = settings;
        Log = log;
        Start = start;
        Peers = new PeerBook(start.Known)
        {
            Levels = new FeatureLevels(FeatureTable.Current, start.Directory.Metadata!.FeatureLevel, level => Start.Directory.RaiseFeatureLevel(level)),
        };
    }

    public MemberSettings Settings { get; private set; }

    public MemberLog Log { get; }

    /// <summary>The latest start-up decision. Member id and cluster id never change.</summary>
    public MemberStart Start { get; private set; }

    /// <summary>Shared by the transport and the node.</summary>
    public PeerBook Peers { get; }

    /// <summary>Null while the node is starting or stopped.</summary>
    public EtcdNode? Node => _launch is { IsStopping: false } launch ? launch.Node : null;

    /// <summary>The latest known member list, also while the node is not running or is still applying older lists.</summary>
    public MemberTable Members => _launch?.Node is { Serving.HasServed: true } node ? node.Members : Start.Known;

    /// <inheritdoc cref="PeerMemberList.Instance"/>
    public string Instance { get; } = Guid.NewGuid().ToString("N");

    public bool HasRestarted => _launch is { Number: > 1 };

    private MemberLifecycle Lifecycle => LifecycleOf(Settings, Log, Instance);

    /// <summary>Locks the data directory and decides how the member starts.</summary>
    /// <exception cref="StartRefusedException">Starting would be unsafe.</exception>
    public static async Task<MemberRuntime> OpenAsync(MemberSettings settings, MemberLog log, CancellationToken cancellationToken)
    {
        MemberStandby.RefuseEtcdData(settings.Standby, settings.Startup.DataDirectory);
        var lifecycle = LifecycleOf(settings, log, instance: null);
        return new(settings, log, await lifecycle.StartAsync(cancellationToken).ConfigureAwait(false));
    }

    /// <summary>Starts the node in a system whose configuration includes <see cref="MemberHocon.Of"/>. Called once.</summary>
    public void Run(ActorSystem system, IMemberHost host)
    {
        (_system, _host) = (system, host);
        PeerTraffic.Get(system).ClusterId = Start.ClusterId;
        var wal = WalServices.Get(system);
        wal.FatalHandler = host.FatalHandler ?? this;

        // An application's pool threads never wait for the disk.
        wal.Threads = new WalThreads(() => !Settings.IsEmbedded && Peers.IsAlone);
        StartNextLaunch(static _ => Task.CompletedTask, mayRecover: true);
    }

    /// <exception cref="InvalidOperationException">The node cannot run in this actor system any more.</exception>
    public void Restart()
    {
        if (!StartNextLaunch(ReopenAsync, mayRecover: true))
        {
            throw new InvalidOperationException($"the node cannot restart until the application does: {_permanentFailure ?? "it is shutting down"}");
        }
    }

    /// <summary>Replaces this member's data with that of its peers, or fails the node if they have no quorum without it. Does not block.</summary>
    public void Recover(string reason) => StartNextLaunch(
        async stopping =>
            Start = await Lifecycle.RecoverFromCorruptionAsync(Start, reason, stopping).ConfigureAwait(false),
        mayRecover: false);

    public Task<MemberReadiness> ReadinessAsync()
        => _launch?.Readiness.ReadinessAsync() ?? Task.FromResult(MemberReadiness.NotReady(Start.Self, "is starting"));

    public Task DrainAsync() => LastLaunch()?.DrainAsync() ?? Task.CompletedTask;

    /// <summary>Stops the node after pending writes have reached the disk, and releases the data directory.</summary>
    public async Task StopAsync()
    {
        try
        {
            await (LastLaunch()?.StopAsync(isGraceful: true) ?? Task.CompletedTask).ConfigureAwait(false);
        }
        finally
        {
            lock (_gate)
            {
                Start.Dispose();
            }
        }
    }

    /// <summary>Like <see cref="StopAsync"/>, for when the actor system has terminated or never started. Both may be called repeatedly.</summary>
    public ValueTask DisposeAsync() => new(StopAsync());

    // After a failed fsync the page cache may show data that the disk does not have, so the log is not reopened.
    void IFatalHandler.Fatal(string message, Exception cause)
    {
        if (cause is DirectoryReplacedException)
        {
            // No write has failed, and MemberStorage stops the launch that the directory belonged to.
            return;
        }

        _permanentFailure = $"{message}: {FileFailure.ReasonOf(cause)}";
        Fail(_permanentFailure);
    }

    /// <summary>Stops the current launch, and tells the host that the node has failed.</summary>
    public void Fail(string reason) => Fail(_launch!, new NodeFailedException(reason));

    public void Fail(MemberLaunch launch, Exception failure) => Notify(launch, host =>
    {
        _ = launch.StopAsync(isGraceful: false);
        if (failure is NodeFailedException { IsCorruption: true } && launch.MayRecover)
        {
            Recover(failure.Message);
        }
        else
        {
            host.OnFailed(failure);
        }
    });

    public void Notify(MemberLaunch launch, Action<IMemberHost> notification)
    {
        lock (_gate)
        {
            if (!launch.IsStopping)
            {
                notification(_host!);
            }
        }
    }

    /// <param name="instance">Null before the transport has taken the peer ports.</param>
    private static MemberLifecycle LifecycleOf(MemberSettings settings, MemberLog log, string? instance)
        => new(settings.Startup)
        {
            RevisionBump = settings.Values.Get(SettingTable.RevisionBump),
            Tls = settings.PeerTls,
            OwnChainFault = settings.OwnChainFault,
            Files = settings.Files,
            Instance = instance,
            FreeListeners = () => instance is null ? MemberTransport.FirstListenersOf(settings) : [],

            // A standby that starts empty gets its history from its source.
            FindBackup = settings.Standby is null
                ? (first, cancellation) => MemberBackup.FindAsync(settings.Backup, first, cancellation)
                : null,
            Log = (level, message) => log(level, message),
        };

    private MemberLaunch? LastLaunch()
    {
        lock (_gate)
        {
            _isStopping = true;
            return _launch;
        }
    }

    private bool StartNextLaunch(Func<CancellationToken, Task> prepare, bool mayRecover)
    {
        lock (_gate)
        {
            if (_isStopping || _permanentFailure is not null)
            {
                return false;
            }

            if (_launch?.Node is not null && Settings.Startup.ForceNewCluster)
            {
                // Forcing again would remove the members that were added since.
                Settings = Settings with { Startup = Settings.Startup with { ForceNewCluster = false, WasForced = true } };
            }

            var stopped = _launch?.StopAsync(isGraceful: true) ?? Task.CompletedTask;
            _host!.OnStarting();
            _launch = new MemberLaunch(this, _system!, CreateParts())
            {
                Number = (_launch?.Number ?? 0) + 1,
                MayRecover = mayRecover,
            };
            _launch.Begin(async cancellationToken =>
            {
                await stopped.ConfigureAwait(false);
                await prepare(cancellationToken).ConfigureAwait(false);
                await Lifecycle.ConfirmAsync(Start, cancellationToken).ConfigureAwait(false);
                Peers.Follow(Start.Known);

                // Peer connections outlive a launch, while the directory may have been wiped or replaced.
                Peers.Levels.Raise(Start.Directory.Metadata!.FeatureLevel);
                Start.Directory.RaiseFeatureLevel(Peers.Levels.InUse);
            });
            return true;
        }
    }

    private LaunchParts CreateParts()
    {
        var backup = new MemberBackup(Settings.Backup, _system!, (level, message) => Log(level, message));
        var standby = new MemberStandby(Settings.Standby, (level, message) => Log(level, message));
        var surface = _host!.CreateClientSurface(backup, standby);
        return new(new LaunchResources(this, _system!, backup, surface), surface, backup, standby, TimeProvider.System);
    }

    // Files may have changed since the last inspection, so a restart passes the same checks as a new process.
    private async Task ReopenAsync(CancellationToken cancellationToken)
    {
        cancellationToken.ThrowIfCancellationRequested();
        Start.Dispose();
        if (Peers.IsAlone && !DataDirectory.HoldsOwnData(Settings.Startup.DataDirectory))
        {
            // Starting would create an empty store in the place to which the data has to return.
            throw new NodeFailedException(
                $"{Settings.Startup.DataDirectory} no longer holds the data of member {Start.Self}; put the data back, then call RestartAsync again");
        }

        var next = await Lifecycle.StartAsync(cancellationToken).ConfigureAwait(false);
        if (next.Self != Start.Self || next.ClusterId != Start.ClusterId || next is { IsNew: true, LostLogGroup: null })
        {
            next.Dispose();
            _permanentFailure = $"{Settings.Startup.DataDirectory} no longer holds the data of member {Start.Self}; check it, then restart the application";
            throw new NodeFailedException(_permanentFailure);
        }

        Start = next;
    }
}
