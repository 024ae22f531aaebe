using System.Collections.Immutable;

namespace ActorEtcd.V2;

/// <summary>A notification for v2 watchers.</summary>
/// <param name="Event">The event to deliver.</param>
/// <param name="Removed">The paths that the event deleted, children first. Their watchers are notified too.</param>
internal sealed record V2Notice(V2Event Event, ImmutableArray<string> Removed)
{
    /// <summary>Whether it is from <see cref="V2Store.Bump"/>. No other refresh is announced.</summary>
    public bool IsBump => Event.IsRefresh;
}
