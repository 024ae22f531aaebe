using System.Buffers.Binary;
using System.Collections.Concurrent;
using ActorEtcd.Members;
using ActorEtcd.Wire;
using Akka.Actor;
using Akka.Remote;

namespace ActorEtcd.Persistence.Serialization;

/// <summary>
/// Lets large messages bypass Akka.Remote, which would copy each eight times while heartbeats queue behind it.
/// Akka.Remote carries only a stub:
/// <code>
/// serializer      Offer    keeps the bytes for the connection that the same thread writes to next
/// connection      TakeOffer, and sends them behind the stub
/// other's one     Arrive   keeps them under a number of its own
/// its serializer  Claim
/// </code>
/// </summary>
internal static class PeerBulk
{
    /// <summary>Smaller messages are cheaper to copy.</summary>
    private const int BytesMin = 1024;

    /// <summary>No protobuf message begins like this.</summary>
    private const byte StubMark = 0;

    private const int StubSize = 1 + sizeof(long);

    private static readonly TimeSpan ClaimWithin = TimeSpan.FromSeconds(10);
    private static readonly ConcurrentDictionary<long, (object Connection, ReadOnlyMemory<byte> Message)> Arrived = new();

    private static long LastNumber;

    [ThreadStatic]
    private static byte[]? ThreadOffer;

    [ThreadStatic]
    private static long ThreadOfferNumber;

    /// <returns>What to give to Akka.Remote: a stub, or the message if it is small or goes another way.</returns>
    public static byte[] Offer(ExtendedActorSystem system, byte[] message)
    {
        if (message.Length < BytesMin || !IsCarriedBy(system))
        {
            return message;
        }

        (ThreadOffer, ThreadOfferNumber) = (message, Interlocked.Increment(ref LastNumber));
        var stub = new byte[StubSize];
        Write(stub, ThreadOfferNumber);
        return stub;
    }

    /// <returns>Null if the content is not a stub.</returns>
    public static byte[]? TakeOffer(ReadOnlySpan<byte> content)
    {
        if (!IsStub(content) || ThreadOffer is not { } message || ThreadOfferNumber != NumberOf(content))
        {
            return null;
        }

        ThreadOffer = null;
        return message;
    }

    /// <summary>Stores the payload that followed a stub until it is claimed, and writes its number into the stub.</summary>
    /// <exception cref="InvalidDataException">The payload does not follow a stub.</exception>
    public static void Arrive(object connection, Span<byte> stub, ReadOnlyMemory<byte> message)
    {
        if (!IsStub(stub))
        {
            throw new InvalidDataException($"unexpected bulk payload of {message.Length} bytes after a message");
        }

        var number = Interlocked.Increment(ref LastNumber);
        Arrived[number] = (connection, message);
        Write(stub, number);
    }

    /// <returns>The payload if the content is a stub; otherwise the content itself.</returns>
    /// <exception cref="MalformedMessageException">The stub has no payload.</exception>
    public static ReadOnlyMemory<byte> Claim(byte[] content)
    {
        if (!IsStub(content))
        {
            return content;
        }

        // With akka.actor.serialize-messages a stub comes back before it was sent.
        return TakeOffer(content) is { } own ? own
            : Arrived.TryRemove(NumberOf(content), out var arrived) ? arrived.Message
            : throw new MalformedMessageException("the bulk payload that a stub refers to was not received");
    }

    /// <summary>Discards unclaimed payloads shortly after their connection closes.</summary>
    public static void End(object connection) => Task.Delay(ClaimWithin).ContinueWith(
        _ =>
        {
            foreach (var (number, arrived) in Arrived)
            {
                if (arrived.Connection == connection)
                {
                    Arrived.TryRemove(number, out var _);
                }
            }
        },
        TaskScheduler.Default);

    // An adapter of Akka.Remote between the serializer and the connection may hold messages back, so that others overtake them.
    private static bool IsCarriedBy(ExtendedActorSystem system) =>
        system.Provider is IRemoteActorRefProvider { Transport: { } remoting }
        && remoting.Addresses.Any(static address => address.Protocol == MemberAddresses.Protocol);

    private static bool IsStub(ReadOnlySpan<byte> content) => content.Length == StubSize && content[0] == StubMark;

    private static long NumberOf(ReadOnlySpan<byte> stub) => BinaryPrimitives.ReadInt64LittleEndian(stub[1..]);

    private static void Write(Span<byte> stub, long number)
    {
        stub[0] = StubMark;
        BinaryPrimitives.WriteInt64LittleEndian(stub[1..], number);
    }
}
