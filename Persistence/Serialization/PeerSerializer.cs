using System.Runtime.Serialization;
using ActorEtcd.Wire;
using Akka.Actor;
using Akka.Serialization;
using Google.Protobuf;

namespace ActorEtcd.Persistence.Serialization;

/// <summary>Serializes a family of messages by mapping each to its counterpart in <c>Protos/peers.proto</c>.</summary>
/// <param name="family">Names the messages in errors.</param>
internal abstract class PeerSerializer(ExtendedActorSystem system, string family) : SerializerWithStringManifest(system)
{
    private readonly Dictionary<Type, (string Manifest, Func<object, IMessage> ToProto)> _writers = [];
    private readonly Dictionary<string, Func<byte[], object>> _readers = [];

    public override string Manifest(object o) => WriterOf(o).Manifest;

    public override byte[] ToBinary(object obj) => WriterOf(obj).ToProto(obj).ToByteArray();

    /// <exception cref="SerializationException">The bytes are malformed or the manifest is unknown.</exception>
    public override object FromBinary(byte[] bytes, string manifest)
    {
        try
        {
            return _readers.TryGetValue(manifest, out var read)
                ? read(bytes)
                : throw new SerializationException($"unknown manifest '{manifest}' of a {family} message");
        }
        catch (MalformedMessageException malformed)
        {
            throw new SerializationException($"malformed {family} message: {malformed.Message}", malformed);
        }
    }

    protected void Map<T, TProto>(string manifest, Func<T, TProto> toProto, Func<TProto, T> fromProto)
        where T : class
        where TProto : class, IMessage, new()
    {
        _writers.Add(typeof(T), (manifest, message => toProto((T)message)));
        _readers.Add(manifest, bytes => fromProto(StrictParser.Parse<TProto>(bytes)));
    }

    private (string Manifest, Func<object, IMessage> ToProto) WriterOf(object message) =>
        _writers.TryGetValue(message.GetType(), out var writer)
            ? writer
            : throw new ArgumentException($"{message.GetType()} is not a {family} message", nameof(message));
}
