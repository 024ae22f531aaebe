using ActorEtcd.Client;
using ActorEtcd.Host.Member.Backup;
using ActorEtcd.Host.Member.Embedding;
using ActorEtcd.Host.Member.Lifecycle;
using ActorEtcd.Host.Member.Runtime;
using ActorEtcd.Host.Member.Standby;
using ActorEtcd.Persistence.Journal;
using Akka;
using Akka.Actor;
using Akka.Event;

#pragma warning disable IDE0130 // The namespace is part of a released name.
namespace ActorEtcd.Persistence.Embedding;

/// <summary>Hosts a member for an application, for as long as the application's actor system runs. It never exits the process.</summary>
internal sealed class EmbeddedNode(ExtendedActorSystem system, Action starting, Action<EtcdNode> serving) : IMemberHost
{
    public const string Removed = "this member was removed from the cluster; its data directory must not be used again";

    private Action<NodeFailedException> _failed = static _ => { };
    private EmbeddedMember? _member;

    public IFatalHandler? FatalHandler => null;

    /// <inheritdoc cref="EtcdNode.PairWait"/>
    public string? PairWait => _member?.Runtime.Node?.PairWait;

    /// <summary>That of the latest launch; null before the first.</summary>
    public MemberBackup? Backup { get; private set; }

    /// <summary>Starts the node in the background.</summary>
    /// <param name="failed">Called on any thread if the node fails to start or stops.</param>
    public void Start(Action<NodeFailedException> failed)
    {
        _failed = failed;
        try
        {
            _member = EmbeddedMember.Get(system);
        }
        catch (Exception failure) when (failure is not OutOfMemoryException && !EmbeddedSettings.HasTransport(system.Settings.Config))
        {
            // With peers the application's start fails instead, so that a rolling update stops before it takes the quorum.
            OnFailed(failure);
            return;
        }

        StopWithApplication(_member);
        DowningReport.Log(system);
        _member.Runtime.Run(_member.System, this);
    }

    /// <summary>Stops the node if necessary, and starts it again in the background.</summary>
    public void Restart()
    {
        var member = _member ?? throw new InvalidOperationException("the node has never started; correct the cause, then restart the application");
        member.Runtime.Restart();
    }

    public IClientSurface? CreateClientSurface(MemberBackup backup, MemberStandby standby)
    {
        Backup = backup;
        return _member?.Plugin?.CreateClientSurface(_member.System, backup, standby);
    }

    public void OnStarting() => starting();

    public void OnListening()
    {
    }

    public void OnServing(EtcdNode node) => serving(node);

    public void OnReady()
    {
    }

    public void OnFailed(Exception failure)
    {
        var reason = failure is MemberRemovedException ? Removed : failure.Message;
        Logging.GetLogger(system, "etcd").Error("the embedded node failed: {0}", reason);
        _failed(new NodeFailedException(reason));
    }

    private void StopWithApplication(EmbeddedMember member)
    {
        var shutdown = CoordinatedShutdown.Get(system);
        NodeStopActor.Start(system, () => member.StopAsync(isGraceful: shutdown.ShutdownReason is not null));
        if (!system.Settings.CoordinatedShutdownTerminateActorSystem)
        {
            shutdown.AddTask(CoordinatedShutdown.PhaseActorSystemTerminate, "etcd-stop", async () =>
            {
                await member.StopAsync(isGraceful: true).ConfigureAwait(false);
                return Done.Instance;
            });
        }
    }
}
