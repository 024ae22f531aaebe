using System.Collections.Immutable;

namespace ActorEtcd.Host.Member.Hosting.Formation;

/// <summary>What an instance knows without the store's entries.</summary>
/// <param name="Members">The names of all members of its Akka cluster; empty until it has joined.</param>
internal sealed record InstanceView(InstanceEntry Entry, ImmutableHashSet<string> Members)
{
    /// <summary>The store's voters, if it is one of them and no arbiter can make up for it.</summary>
    public ImmutableHashSet<MemberId> Voters { get; init; } = [];

    /// <summary>The members of the store that its node is connected to.</summary>
    public ImmutableHashSet<MemberId> Peers { get; init; } = [];
}
