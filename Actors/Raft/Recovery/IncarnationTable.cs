using System.Collections.Immutable;

namespace ActorEtcd.Raft.Recovery;

/// <summary>A member's own incarnation and the latest that it has seen of each peer, as stored in its data directory.</summary>
internal sealed record IncarnationTable(Incarnation Own, IncarnationStatus Status, ImmutableSortedDictionary<MemberId, Incarnation> Peers)
{
    /// <summary>How the file format marks a dismissed peer.</summary>
    private static readonly Incarnation Dismissed = new(DirectoryId: 0, Recoveries: uint.MaxValue, Starts: 0, Nonce: 0);

    /// <summary>That of <see cref="Own"/>.</summary>
    public Lineage Lineage { get; init; }

    /// <summary>The table of a directory from which no member has started yet.</summary>
    public static IncarnationTable New(ulong directoryId) =>
        new(new Incarnation(directoryId, 0, 0, 0), IncarnationStatus.Current, ImmutableSortedDictionary<MemberId, Incarnation>.Empty);

    /// <summary>Whether this directory can have all the data of that launch of its member.</summary>
    public bool Continues(Incarnation launch) => !Lineage.Excludes(Own, launch);

    /// <summary>Null for a peer that is unknown or dismissed.</summary>
    public Incarnation? IncarnationOf(MemberId peer) => Peers.TryGetValue(peer, out var launch) && launch != Dismissed ? launch : null;

    public bool HasDismissed(MemberId peer) => Peers.GetValueOrDefault(peer) == Dismissed;

    public IncarnationTable WithDismissed(MemberId peer) => this with { Peers = Peers.SetItem(peer, Dismissed) };
}

/// <summary>What is known about a data directory. The numbers are stored on disk.</summary>
internal enum IncarnationStatus : byte
{
    /// <summary>No peer has contradicted it.</summary>
    Current = 0,

    /// <summary>It lacks data that the member acknowledged; see <see cref="LogRecovery"/>.</summary>
    Recovering = 1,

    /// <summary>It has run alone although the member belongs to a larger cluster, and must not serve again.</summary>
    Forked = 2,
}

/// <summary>Where a member's <see cref="IncarnationTable"/> is stored.</summary>
internal interface IIncarnationStore
{
    /// <summary>The durable table that this launch starts with.</summary>
    IncarnationTable Initial { get; }

    /// <summary>Random for this launch; see <see cref="Incarnation.Nonce"/>.</summary>
    uint Nonce { get; }

    /// <summary>Replaces the table atomically. Blocks until it is durable.</summary>
    /// <exception cref="IOException">The write failed; it may be repeated.</exception>
    void Save(IncarnationTable table);
}
