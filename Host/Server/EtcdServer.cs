using ActorEtcd.Client;
using ActorEtcd.Host.Config;
using ActorEtcd.Host.Logging;
using ActorEtcd.Host.Member.Embedding;
using ActorEtcd.Host.Member.Runtime;
using ActorEtcd.Host.Server.Config;
using ActorEtcd.Host.Server.Discovery;
using ActorEtcd.Host.Server.Net.Http;
using ActorEtcd.Host.Server.Net.Tls;
using ActorEtcd.Host.Server.Observability.Logging;
using ActorEtcd.Host.Server.Startup;
using ActorEtcd.Members;
using Akka.Actor;
using Akka.Actor.Internal;
using Akka.Actor.Setup;
using Akka.Util;
using Microsoft.Extensions.Logging;

namespace ActorEtcd.Host.Server;

/// <summary>
/// A member with an actor system of its own, configured by etcd's flags. Every failure to start is an exception whose message is one
/// line for the operator.
/// </summary>
public sealed class EtcdServer : IAsyncDisposable
{
    private readonly MemberRuntime _member;
    private readonly ServerExit _exit;
    private readonly bool _ownsProcess;
    private ActorSystem? _system;
    private ServerHost? _host;
    private volatile bool _isDisposed;

    private EtcdServer(MemberRuntime member, ServerExit exit, bool ownsProcess) => (_member, _exit, _ownsProcess) = (member, exit, ownsProcess);

    /// <summary>The store, for the process that hosts the server. With auth enabled, it has the rights of <c>root</c>.</summary>
    public Etcd Etcd => Etcd.Get(ActorSystem);

    /// <summary>
    /// Completes when the member stops on its own, with the exit code of a standalone server: 0 after its removal from the cluster, 1
    /// after a failure. The log has the reason. Dispose the server then. Disposal itself completes it with 0.
    /// </summary>
    public Task<int> ExitCode => _exit.Code;

    /// <summary>For specs that terminate it behind the server's back.</summary>
    internal ActorSystem ActorSystem => _system!;

    /// <summary>For specs that enumerate its routes.</summary>
    internal ClientSurface Surface => _host!.Surface!;

    /// <summary>
    /// Starts a server inside an application. It accepts requests when the task completes, and serves them once the cluster has a
    /// leader. It never exits the process: see <see cref="ExitCode"/>.
    /// </summary>
    /// <param name="flags">The server's flags, such as <c>--data-dir=data</c>. Environment variables are not read.</param>
    /// <param name="loggerFactory">Receives the log, from <c>--log-level</c> upwards, in the category of this class.</param>
    /// <param name="cancellationToken">Cancels the start. It has no effect afterwards.</param>
    /// <exception cref="ConfigException">A flag is unknown or invalid; the message names it.</exception>
    public static async Task<EtcdServer> StartAsync(IReadOnlyList<string> flags, ILoggerFactory loggerFactory, CancellationToken cancellationToken = default)
    {
        AkkaAssumptions.Require();
        var output = new ApplicationLog(loggerFactory.CreateLogger<EtcdServer>());
        var options = ServerOptionsReader.Read(FlagParser.Parse(
            ServerFlags.All, flags, new Dictionary<string, string>(), warning => output.Write(LogSeverity.Warn, "config", warning, [])));
        if (options.Proxy.IsOn)
        {
            throw new ConfigException("--proxy is not available inside an application; remove the flag, or run actor-etcd");
        }

        cancellationToken.ThrowIfCancellationRequested();
        var (log, exit) = (new LogWriter(output, options.Log.Threshold), new ServerExit());
        using var cancellation = cancellationToken.Register(() => exit.TrySet(0));
        DataDirectoryCheck.CheckAccess(options);
        return await StartAsync(await InitialMembers.FindAsync(options, log, exit.Token), log, exit, ownsProcess: false);
    }

    /// <summary>
    /// Starts a server that owns its process, and exits it if the write-ahead log fails. It accepts requests when the task completes,
    /// and serves them once the cluster has a leader.
    /// </summary>
    internal static Task<EtcdServer> StartAsync(ServerOptions options, LogWriter log, ServerExit exit)
        => StartAsync(options, log, exit, ownsProcess: true);

    /// <summary>Transfers leadership to another member, closes the client listeners and uploads what a continuous backup lacks.</summary>
    public Task StopAsync()
    {
        if (_ownsProcess)
        {
            ServiceManager.Stopping();
        }

        return _member.DrainAsync();
    }

    /// <summary>Terminates the actor system and releases the ports and the data directory.</summary>
    public async ValueTask DisposeAsync()
    {
        _isDisposed = true;
        await (_system?.Terminate() ?? Task.CompletedTask);
        await _member.DisposeAsync();
        if (!_ownsProcess)
        {
            _exit.TrySet(0);
        }
    }

    /// <summary>A large store takes long to load, and the member must obey a signal meanwhile.</summary>
    internal static async Task UntilListeningAsync(Task listening, Task exit)
    {
        // Of two tasks that complete in quick succession, WhenAny may return the later.
        await Task.WhenAny(listening, exit);
        if (!listening.IsCompleted)
        {
            throw new OperationCanceledException("shutdown was requested before this member was ready to serve");
        }

        await listening;
    }

    private static async Task<EtcdServer> StartAsync(ServerOptions options, LogWriter log, ServerExit exit, bool ownsProcess)
    {
        IneffectiveFlags.Report(options, log);
        ListenPorts.CheckFree(options.ListenPeerUrls);
        ListenPorts.CheckFree([.. options.ListenClientUrls, .. options.ListenHttpUrls, .. options.ListenMetricsUrls], options.ReusePort);
        var settings = ServerMemberSettings.Of(options) with
        {
            PeerTls = PeerTls.Of(options, new HostLoggerFactory(log).CreateLogger("peers")),
            OwnChainFault = () => OwnChains.FaultOf(options),
            OnPeerExit = (peer, reason) => log.Recent.AddLastWords(peer, reason),
        };
        var server = new EtcdServer(await MemberRuntime.OpenAsync(settings, ServerHost.LogTo(log), exit.Token), exit, ownsProcess);
        try
        {
            await server.RunAsync(options, log);
            return server;
        }
        catch
        {
            await server.DisposeAsync();
            throw;
        }
    }

    // This precedes the peer transport, because a connection outlasts the revocation of its key.
    private async Task LearnRevokedPeersAsync(ServerOptions options, LogWriter log)
    {
        if (options.PeerTls?.Revocations is { } known)
        {
            var sources = new RevocationSources(options, _member.Start.Self, _member.Start.Known);
            var logger = new HostLoggerFactory(log).CreateLogger("server");
            await using var exchange = new RevocationExchange(known, sources.OtherMembers, logger, TimeProvider.System);
            await exchange.FetchAllAsync();
        }
    }

    private async Task RunAsync(ServerOptions options, LogWriter log)
    {
        var akkaLog = AkkaLogSetup.Use(log);
        StartLog.Starting(options, _member.Start, log);
        await LearnRevokedPeersAsync(options, log);

        // ActorSystem.Create would first look for settings in an app.config.
        var config = AkkaConfig.For(options, MemberHocon.Of(_member.Settings, _member.Start));
        var system = new ActorSystemImpl(MemberAddresses.SystemName, config, ActorSystemSetup.Create(MemberTransport.SetupOf(_member), akkaLog), Option<Props>.None);
        system.Start();
        _system = system;
        var host = _host = new ServerHost(system, options, log, _exit, _ownsProcess);
        _ = FailWithSystemAsync(host);
        _member.Run(system, host);
        await UntilListeningAsync(host.Listening, _exit.Code);
        akkaLog.EndStart();
    }

    // Without its actors a member would look alive and respond to nothing.
    private async Task FailWithSystemAsync(ServerHost host)
    {
        await ActorSystem.WhenTerminated;
        if (!_isDisposed)
        {
            host.OnFailed(new NodeFailedException("the actor system terminated unexpectedly; stopping this member"));
        }
    }
}
