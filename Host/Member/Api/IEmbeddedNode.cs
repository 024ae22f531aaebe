using System.ComponentModel;

#pragma warning disable IDE0130 // The namespace is part of a released name.
namespace ActorEtcd.Client;

/// <summary>
/// Starts and restarts an application's embedded node. A custom implementation is named by <c>akka.etcd.embedded-class</c> and has a
/// constructor that takes the <c>ExtendedActorSystem</c>.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public interface IEmbeddedNode
{
    /// <summary>Starts the node in the background.</summary>
    /// <param name="failed">Called on any thread if the node fails to start or stops.</param>
    void Start(Action<NodeFailedException> failed);

    /// <summary>Stops the node if necessary, and starts it again in the background.</summary>
    Task RestartAsync();
}
