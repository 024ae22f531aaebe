using System.Collections.Immutable;
using ActorEtcd.Dispatch;

namespace ActorEtcd.V2;

/// <summary>Apply actor to hub: the new state and the events that led to it.</summary>
internal sealed record V2Applied(V2State State, ImmutableArray<V2Notice> Notices) : INodeMessage;

/// <summary>Apply actor to hub: a snapshot replaced the state. Intermediate events are available only from its history.</summary>
internal sealed record V2Replaced(V2State State) : INodeMessage;

/// <summary>Starts a v2 watch on a path.</summary>
/// <param name="Path">The normalized path.</param>
/// <param name="IsRecursive">Whether to watch descendants too.</param>
/// <param name="IsStream">Whether the watch stays open after the first event.</param>
/// <param name="Since">The start index; 0 for future events only.</param>
/// <param name="Watcher">Receives the events.</param>
internal sealed record V2Watch(string Path, bool IsRecursive, bool IsStream, ulong Since, IV2Watcher Watcher) : IAwaitedRequest
{
    public void Fail(EtcdError error) => Watcher.Ended();
}

/// <summary>API layer to hub: cancels a watch.</summary>
internal sealed record V2Unwatch(IV2Watcher Watcher) : INodeMessage;
