using System.Collections.Immutable;
using ActorEtcd.Messages;

namespace ActorEtcd.Members;

/// <summary>
/// Tracks the feature level that this member uses and the levels that its connected peers support. Thread-safe.
/// <para>
/// Invariant: data of a level reaches only members that have durably recorded that level, which locks older binaries out of
/// their data directories. It holds because raising the level closes every connection of a lower level, and the handshake
/// raises both ends of a new connection to the same level before either reads a message.
/// </para>
/// <para>
/// Levels are deliberately not replicated state. A level in the log would be stale as soon as its member was rolled back.
/// Applying an entry never depends on this class.
/// </para>
/// </summary>
/// <param name="table">The levels that this binary implements.</param>
/// <param name="inUse">The level recorded in the data directory.</param>
/// <param name="persist">Durably records a higher level in the data directory, or throws.</param>
internal sealed class FeatureLevels(FeatureTable table, int inUse, Action<int> persist)
{
    private readonly Lock _gate = new();
    private volatile ImmutableDictionary<object, Peer> _connections = ImmutableDictionary.Create<object, Peer>(ReferenceEqualityComparer.Instance);
    private volatile int _inUse = inUse;

    public FeatureTable Table => table;

    /// <summary>The highest level whose commands, messages and file formats this member may produce. Never decreases.</summary>
    public int InUse => _inUse;

    public bool IsConnected(MemberId member) => _connections.Values.Any(peer => peer.Id == member);

    /// <summary>
    /// The highest level that every member supports, learners included. A member that is not connected may start with any binary
    /// that is not locked out yet, so it counts as the floor or the level in use.
    /// </summary>
    public int ClusterLevel(MemberTable members, MemberId self)
    {
        var connected = _connections.Values.ToLookup(static peer => peer.Id, static peer => peer.Supported);
        return members.Members.Keys
            .Where(id => id != self)
            .SelectMany(id => connected[id].DefaultIfEmpty(Math.Max(table.Floor, InUse)))
            .Append(table.Supported)
            .Min();
    }

    /// <summary>Puts a level in use, permanently. Blocks for an fsync unless the level is in use already.</summary>
    /// <exception cref="IOException">The level could not be recorded and is not in use.</exception>
    public void Raise(int level)
    {
        Invariant.Check(level <= table.Supported, $"feature level {level} exceeds the supported level {table.Supported}");
        lock (_gate)
        {
            if (level <= _inUse)
            {
                return;
            }

            persist(level);
            foreach (var peer in _connections.Values)
            {
                peer.Close(ReconnectReason(level));
            }

            _connections = _connections.Clear();

            // Last, because readers take no lock and may send data of the level as soon as they see it.
            _inUse = level;
        }
    }

    /// <summary>Registers a connection before it carries messages, or closes it if the level rose during its handshake.</summary>
    /// <param name="connection">Identifies the connection for <see cref="Disconnected"/>.</param>
    /// <param name="peer">The member at the other end.</param>
    /// <param name="supported">The highest level that the peer supports.</param>
    /// <param name="agreed">The level that the handshake put in use at both ends.</param>
    /// <param name="close">Closes the connection with a reason. Nothing may be sent after it returns.</param>
    public void Connected(object connection, MemberId peer, int supported, int agreed, Action<string> close)
    {
        lock (_gate)
        {
            if (agreed < _inUse)
            {
                close(ReconnectReason(_inUse));
            }
            else
            {
                _connections = _connections.Add(connection, new Peer(peer, supported, close));
            }
        }
    }

    public void Disconnected(object connection)
    {
        lock (_gate)
        {
            _connections = _connections.Remove(connection);
        }
    }

    private static string ReconnectReason(int level) => $"reconnecting because feature level {level} is now in use";

    private sealed record Peer(MemberId Id, int Supported, Action<string> Close);
}
