using System.Text;
using ActorEtcd.Wire;
using Akka.Actor;

namespace ActorEtcd.Host.Member.Transport;

/// <summary>
/// Addresses inbound messages to the current incarnation of an actor. Peers address actors by path alone, and Akka.Remote caches the
/// actor that a path first resolved to. After the node has restarted within its actor system, that actor is dead. Adding the live
/// actor's uid to the path gives the cache a new key. Used only by the reading thread of one connection.
/// </summary>
internal sealed class RecipientResolver(ExtendedActorSystem system, Func<bool> hasNodeRestarted)
{
    /// <summary>More than the actors that peers address.</summary>
    private const int CachedMax = 16;

    private readonly List<(byte[] Path, IInternalActorRef Actor, byte[] PathWithUid)> _cached = [];

    /// <summary>The fields that lead to the recipient in Akka.Remote's wire format: payload, envelope, recipient, path.</summary>
    private static ReadOnlySpan<int> RecipientFields => [1, 2, 1, 1];

    public ReadOnlyMemory<byte> Readdress(ReadOnlyMemory<byte> frame, in PeerEnvelope envelope)
        => hasNodeRestarted() && envelope.Kind == PeerEnvelopeKind.Message && Resolve(envelope.Recipient.Span) is { } path
            ? Replace(frame, RecipientFields, path)
            : frame;

    private static byte[] Replace(ReadOnlyMemory<byte> message, ReadOnlySpan<int> fields, byte[] value)
    {
        if (fields.IsEmpty)
        {
            return value;
        }

        var reader = new ProtoReader(message);
        while (reader.Next() && reader.Field != fields[0])
        {
            reader.Skip();
        }

        var old = reader.Bytes();
        if (!message.Span.Overlaps(old.Span, out var offset))
        {
            throw new MalformedMessageException("a message without a recipient");
        }

        var replaced = Replace(old, fields[1..], value);
        var before = message.Span[..(offset + old.Length - ProtoSize.Message(fields[0], old.Length))];
        var after = message.Span[(offset + old.Length)..];
        var result = new byte[before.Length + ProtoSize.Message(fields[0], replaced.Length) + after.Length];
        var writer = new ProtoWriter(result);
        writer.Raw(before);
        writer.Message(fields[0], replaced);
        writer.Raw(after);
        return result;
    }

    /// <returns>Null if the path has a uid already, or no actor lives there.</returns>
    private byte[]? Resolve(ReadOnlySpan<byte> path)
    {
        foreach (var entry in _cached)
        {
#pragma warning disable CS0618 // Only a hint for the cache: a message that races with the termination is lost, which peers tolerate.
            if (path.SequenceEqual(entry.Path) && !entry.Actor.IsTerminated)
#pragma warning restore CS0618
            {
                return entry.PathWithUid;
            }
        }

        // The overload that takes an ActorPath bypasses Akka.Remote's cache.
        if (path.Contains((byte)'#')
            || !ActorPath.TryParse(Encoding.UTF8.GetString(path), out var parsed)
            || system.Provider.ResolveActorRef(parsed) is not ActorRefWithCell actor)
        {
            return null;
        }

        if (_cached.Count == CachedMax)
        {
            _cached.Clear();
        }

        _cached.Add((path.ToArray(), actor, [.. path, .. Encoding.UTF8.GetBytes($"#{actor.Path.Uid}")]));
        return _cached[^1].PathWithUid;
    }
}
