using ActorEtcd.Client;
using ActorEtcd.Host.Member.Lifecycle;
using ActorEtcd.Host.Member.Runtime;
using ActorEtcd.Persistence.Journal;
using Akka;
using Akka.Actor;
using Akka.Event;
using PersistenceProvider = Akka.Persistence.Persistence;

#pragma warning disable IDE0130 // The namespace is part of a released name.
namespace ActorEtcd.Persistence.Embedding;

/// <summary>
/// Hosts a member in an application's actor system. It adds serializers, dispatchers and a journal under names of its own, leaves the
/// application's settings alone, and never exits the process.
/// </summary>
internal sealed class EmbeddedNode(ActorSystem system, Action starting, Action<EtcdNode> serving) : IEmbeddedNode, IMemberHost
{
    public const string Removed = "this member was removed from the cluster; its data directory must not be used again";

    private Action<NodeFailedException> _failed = static _ => { };
    private EmbeddedMember? _member;

    public IFatalHandler? FatalHandler => null;

    public void Start(Action<NodeFailedException> failed)
    {
        _failed = failed;
        try
        {
            _member = EmbeddedMember.Get(system);
        }
        catch (Exception failure) when (failure is not OutOfMemoryException)
        {
            OnFailed(failure);
            return;
        }

        var runtime = _member.Runtime;
        system.Settings.InjectTopLevelFallback(_member.Defaults);

        // Akka.Persistence injects its defaults too, which is not thread-safe: load it before the actors run.
        PersistenceProvider.Instance.Apply(system);
        CoordinatedShutdown.Get(system).AddTask(CoordinatedShutdown.PhaseBeforeActorSystemTerminate, "etcd-stop", async () =>
        {
            await runtime.StopAsync().ConfigureAwait(false);
            return Done.Instance;
        });

        // For a termination without CoordinatedShutdown: WhenTerminated waits only for the callback that was registered last.
        system.RegisterOnTermination(_member.Release);
        runtime.Run(system, this);
    }

    public Task RestartAsync()
    {
        var member = _member ?? throw new InvalidOperationException("the node has never started; correct the cause, then restart the application");
        member.Runtime.Restart();
        return Task.CompletedTask;
    }

    public IClientSurface? CreateClientSurface() => _member?.Plugin?.CreateClientSurface();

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
}
