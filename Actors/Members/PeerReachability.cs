using System.Collections.Immutable;

namespace ActorEtcd.Members;

/// <summary>
/// Which peers are reachable; the state of an absent peer is unknown. Readable from any thread. Used for metrics and logs, never
/// for decisions about data.
/// </summary>
internal sealed class PeerReachability
{
    private ImmutableDictionary<MemberId, PeerNode> _current = ImmutableDictionary<MemberId, PeerNode>.Empty;

    public ImmutableDictionary<MemberId, PeerNode> Current => Volatile.Read(ref _current);

    /// <summary>Called on an actor's thread when a peer's reachability changes; must not block.</summary>
    public Action<MemberId, bool>? Changed { get; init; }

    internal void Publish(ImmutableDictionary<MemberId, PeerNode> next)
    {
        var before = _current;
        Volatile.Write(ref _current, next);
        foreach (var member in before.Keys.Union(next.Keys))
        {
            var isReachable = next.GetValueOrDefault(member) is { IsReachable: true };
            if (isReachable != before.GetValueOrDefault(member) is { IsReachable: true })
            {
                Changed?.Invoke(member, isReachable);
            }
        }
    }
}
