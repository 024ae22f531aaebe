using System.Diagnostics.CodeAnalysis;
using ActorEtcd.Client;
using ActorEtcd.Host.Api.Injection;
using ActorEtcd.Host.Member.Hosting.Injection;
using ActorEtcd.Persistence.Embedding;
using Akka.Actor;
using Akka.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace ActorEtcd.TestKit;

/// <summary>One run of an instance's application, from its start to its end: what a process is in production.</summary>
[SuppressMessage("Reliability", "CA1001", Justification = "A cancellation source without a timer holds no resources.")]
internal sealed class MemberHost
{
    private readonly CancellationTokenSource _starting = new();
    private readonly TaskCompletionSource _stopping = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly TaskCompletionSource _killed = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly ClientRelay[] _relays;
    private readonly Action<EtcdExit> _exited;
    private readonly PauseGate _pauses;
    private readonly ActorSystem _store;
    private readonly EmbeddedMember? _node;
    private readonly Task _running;
    private readonly CrashLog _crashes;
    private readonly Lock _gate = new();
    private bool _isPaused;
    private bool _hasExited;

    /// <summary>A crash is a right response to a failed node, so it counts as an ordinary exit.</summary>
    private volatile bool _mayCrash;

    /// <summary>Creates the actor systems, and starts the host in the background.</summary>
    /// <param name="relays">The connections of a client-only instance; empty for a member.</param>
    /// <param name="exited">Called if the application stops by itself.</param>
    public MemberHost(IHost host, ClientRelay[] relays, PauseGate pauses, Action<EtcdExit> exited)
    {
        (Host, _relays, _pauses, _exited) = (host, relays, pauses, exited);
        _crashes = host.Services.GetRequiredService<CrashLog>();

        // Configuring the actor system may withdraw the plain store.
        _ = host.Services.GetService<AkkaConfigurationBuilder>();
        var plain = (EtcdService?)StoreRegistration.PlainOf(host.Services);
        System = host.Services.GetService<ActorSystem>() ?? plain!.System;
        _store = plain?.System ?? System;
        Etcd = Etcd.Get(_store);
        _node = relays.Length == 0 ? EmbeddedMember.Get(_store) : null;
        host.Services.GetRequiredService<IHostApplicationLifetime>().ApplicationStopping.Register(() => End(Diagnose));

        // The application's start-up may block its thread until the store serves.
        Started = Task.Run(StartAsync).Observed();
        _running = RunAsync();
    }

    public IHost Host { get; }

    public ActorSystem System { get; }

    public Etcd Etcd { get; }

    /// <summary>Completes when the hosted services have started, which may take a quorum.</summary>
    public Task Started { get; }

    public bool IsRunning
    {
        get
        {
            // The host hears of it a moment later. While it starts, its failure is the better reason.
            if (System.WhenTerminated.IsCompleted && Started.IsCompleted)
            {
                End(Diagnose);
            }

            return !(_stopping.Task.IsCompleted && System.WhenTerminated.IsCompleted);
        }
    }

    public Task StopAsync()
    {
        End(why: null);
        return _running;
    }

    public Task KillAsync()
    {
        _killed.TrySetResult();
        return StopAsync();
    }

    /// <summary>Does nothing for a client-only instance.</summary>
    public void FailNode()
    {
        _mayCrash = _node is not null;
        _node?.Runtime.Fail("the test has failed the node");
    }

    /// <returns>False if the node that <see cref="FailNode"/> has failed has not been restarted.</returns>
    public bool TryEndNodeFailure()
    {
        _mayCrash = _mayCrash && Etcd.Node.IsFaulted;
        return !_mayCrash;
    }

    /// <summary>Suspends or resumes the application's tasks, and every actor of it and of its node.</summary>
    public void Pause(bool isPaused)
    {
        Action move = isPaused ? _pauses.Close : _pauses.Open;
        move();
        lock (_gate)
        {
            var systems = isPaused == _isPaused ? [] : new[] { System, _store, _node?.System }.Distinct();
            _isPaused = isPaused;
            foreach (var system in systems.OfType<ExtendedActorSystem>())
            {
                Action<IInternalActorRef> change = isPaused ? actor => actor.Suspend() : actor => actor.Resume();
                change(system.Guardian);
                change(system.SystemGuardian);
            }
        }
    }

    private async Task StartAsync()
    {
        _pauses.Enter();
        try
        {
            await Host.StartAsync(_starting.Token).ConfigureAwait(false);
        }
        catch (Exception failure)
        {
            End(() => new EtcdExit("the host failed to start", failure));
            throw;
        }
    }

    private void End(Func<EtcdExit>? why)
    {
        lock (_gate)
        {
            if (why is not null && !_stopping.Task.IsCompleted)
            {
                _hasExited = true;
                _exited(_mayCrash ? why() with { Exception = null } : why());
            }

            _stopping.TrySetResult();
        }
    }

    private EtcdExit Diagnose()
    {
        // Libraries such as Serilog replace the logger factory, and with it the providers.
        if ((_crashes.Failure ?? FaultOfService()) is { } failure)
        {
            return new EtcdExit("a hosted service failed", failure);
        }

        if (!System.WhenTerminated.IsCompleted)
        {
            return new EtcdExit("the application stopped its host", Exception: null);
        }

        var reason = CoordinatedShutdown.Get(System).ShutdownReason?.GetType().Name ?? nameof(System.Terminate);
        return new EtcdExit(
            $"the actor system terminated: {reason}", Etcd.Node.Exception?.InnerException as NodeFailedException);
    }

    private Exception? FaultOfService() => System.WhenTerminated.IsCompleted
        ? null
        : Host.Services.GetServices<IHostedService>().OfType<BackgroundService>()
            .Select(static service => service.ExecuteTask?.Exception?.InnerException)
            .FirstOrDefault(static failure => failure is not null);

    private async Task RunAsync()
    {
        await _stopping.Task.ConfigureAwait(false);
        if (!_killed.Task.IsCompleted && Started.IsCompletedSuccessfully)
        {
            var stop = Task.Run(() => Host.StopAsync()).Observed();
            await Task.WhenAny(stop, _killed.Task).ConfigureAwait(false);
            if (!_hasExited && stop.Exception?.InnerException is { } failure)
            {
                _exited(new EtcdExit("the host failed to stop", failure));
            }
        }

        Array.ForEach(_relays, static relay => relay.Dispose());
        Pause(isPaused: false);

        // The node would otherwise serve the application's actors while they stop.
        var node = _node?.StopAsync(isGraceful: false) ?? Task.CompletedTask;
        await Task.WhenAll(node, System.Terminate()).ConfigureAwait(false);
        await _starting.CancelAsync().ConfigureAwait(false);
        Host.Dispose();
        RemotingCaches.Clear(System);
        RemotingCaches.Clear(_node?.System);
    }
}
