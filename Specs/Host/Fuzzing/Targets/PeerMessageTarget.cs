using System.Runtime.Serialization;
using System.Text;
using ActorEtcd.Persistence.Segments;
using ActorEtcd.Persistence.Serialization;
using ActorEtcd.Raft;
using ActorEtcd.Specs.Persistence.Serialization;
using ActorEtcd.Store;
using ActorEtcd.Wire;
using Akka.Actor;
using Akka.Serialization;
using Xunit;

namespace ActorEtcd.Specs.Host.Fuzzing.Targets;

/// <summary>
/// Messages between members, and log events. What is accepted survives a round trip. The kind is the serializer and the manifest.
/// </summary>
internal sealed class PeerMessageTarget : FuzzTarget
{
    private const string Raft = "raft";
    private const int ChecksumBytes = 5;

    private static readonly ExtendedActorSystem Local = TerminatedSystem();

    private readonly Dictionary<string, SerializerWithStringManifest> _serializers = new()
    {
        ["log"] = new LogEventSerializer(Local),
        ["member"] = new MemberMessageSerializer(Local),
        ["hash"] = new HashMessageSerializer(Local),
        ["lease"] = new LeaseMessageSerializer(Local),
        ["segment"] = new SegmentMessageSerializer(Local),
    };

    public override int ShortRunInputs => 8000;

    public override IEnumerable<FuzzInput> Seeds(Random random)
    {
        SegmentMessage[] segments =
        [
            new PinSegments(1, [2, 3]), new SegmentsPinned(1, [3]), new ReadSegmentChunk(1, 2, 3, 4), new SegmentChunk(1, 2, 3, new byte[4]),
            new SegmentUnavailable(1, 2), new ReadRecords(1, new(2, 1), new(5, 1), 100), new RecordsRead(1, new byte[4], IsEnd: true),
            new SegmentChunk(1, 2, 3, new byte[1100]),
        ];
        return
        [
            .. RaftMessageSerializerSpec.Examples.Select(example => SeedOf(example is PeerMessage ? Raft : "log", example)),
            .. MemberMessageSerializerSpec.Examples.Select(example => SeedOf("member", example)),
            .. HashMessageSerializerSpec.Examples.Select(example => SeedOf("hash", example)),
            .. LeaseMessageSerializerSpec.Examples.Select(example => SeedOf("lease", example)),
            .. segments.Select(example => SeedOf("segment", example)),
        ];
    }

    public override byte[] Assemble(FuzzInput input)
    {
        byte[] fields = [.. Concat(input.Parts).Take(8 * 1024)];
        return input.Kind.Split(' ') is [Raft, var manifest]
            ? [.. fields, (13 << 3) | 5, .. BitConverter.GetBytes(Crc32C.Compute([.. fields, .. Encoding.ASCII.GetBytes(manifest)]))]
            : fields;
    }

    public override bool Check(string kind, byte[] bytes)
    {
        string[] words = kind.Split(' ');
        object message;
        try
        {
            message = Decode(words[0], words[1], bytes);
        }
        catch (Exception error) when (error is MalformedMessageException or SerializationException)
        {
            return false;
        }

        (string manifest, byte[] canonical) = Encode(words[0], message);
        Assert.Equal(canonical, Encode(words[0], Decode(words[0], manifest, canonical)).Bytes);
        return true;
    }

    // For a large message, a serializer only asks its actor system whether it has the peer transport.
    private static ExtendedActorSystem TerminatedSystem()
    {
        using var system = ActorSystem.Create("fuzzing");
        return (ExtendedActorSystem)system;
    }

    private FuzzInput SeedOf(string serializer, object message)
    {
        (string manifest, byte[] bytes) = Encode(serializer, message);
        return new($"{serializer} {manifest}", serializer == Raft ? bytes[..^ChecksumBytes] : bytes);
    }

    private object Decode(string serializer, string manifest, byte[] bytes)
        => serializer == Raft ? RaftMessageCodec.Decode(bytes, manifest, clusterId: 0) : _serializers[serializer].FromBinary(bytes, manifest);

    private (string Manifest, byte[] Bytes) Encode(string serializer, object message)
    {
        if (serializer != Raft)
        {
            return (_serializers[serializer].Manifest(message), _serializers[serializer].ToBinary(message));
        }

        byte[] bytes = new byte[RaftMessageCodec.Size(message, clusterId: 9)];
        RaftMessageCodec.Write(bytes, message, clusterId: 9);
        return (RaftMessageCodec.ManifestOf(message), bytes);
    }
}
