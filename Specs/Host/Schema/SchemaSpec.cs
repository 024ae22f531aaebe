using System.IO.Compression;
using System.Text;
using System.Text.RegularExpressions;
using ActorEtcd.Alarms;
using ActorEtcd.Apply;
using ActorEtcd.Lease;
using ActorEtcd.Log;
using ActorEtcd.Members;
using ActorEtcd.Messages;
using ActorEtcd.Persistence.Segments;
using ActorEtcd.Persistence.Serialization;
using ActorEtcd.Raft;
using ActorEtcd.Specs.Persistence.Formats;
using ActorEtcd.Specs.Support;
using ActorEtcd.Store;
using ActorEtcd.V2;
using Akka.Serialization;
using Google.Protobuf;
using Google.Protobuf.Reflection;
using Xunit;
using Xunit.Abstractions;
using Proto = ActorEtcd.Persistence.Protos;

namespace ActorEtcd.Specs.Host.Schema;

/// <summary>
/// Google.Protobuf writes a random message, and the product must read each field into the property of its name.
/// The product then writes that value, and Google.Protobuf must read the original message.
/// </summary>
public sealed partial class SchemaSpec
{
    private const int Rounds = 100;

    /// <summary>Field 2000 with the value 1.</summary>
    private static readonly byte[] UnknownField = [0x80, 0x7d, 0x01];

    private static readonly TypeRegistry Schemas =
        TypeRegistry.FromFiles(Proto.RaftReflection.Descriptor, Proto.SegmentsReflection.Descriptor);

    /// <summary>The manifests of each message, from its comment.</summary>
    private static readonly Dictionary<string, string[]> Manifests = Repository.Files("Specs/Schema", ".proto")
        .Concat(Repository.Files("Persistence/Serialization", ".proto"))
        .SelectMany(static file => ManifestComment().Matches(Repository.Read(file)))
        .ToDictionary(static m => m.Groups["name"].Value, static m => m.Groups["manifests"].Value.Split(", or "));

    // These use their actor system only for larger messages.
    private static readonly Dictionary<string, Family> Families = new()
    {
        ["log"] = new(new LogEventSerializer(null!), [.. KindsOf<LogEvent>(), typeof(LogSnapshot)]),
        ["member"] = new(new MemberMessageSerializer(null!), KindsOf<MemberPeerMessage>()),
        ["hash"] = new(new HashMessageSerializer(null!), KindsOf<HashMessage>()),
        ["lease"] = new(new LeaseMessageSerializer(null!), KindsOf<LeasePeerMessage>()),
        ["segment"] = new(new SegmentMessageSerializer(null!), KindsOf<SegmentMessage>()),
    };

    private readonly RandomMessages _random;

    public SchemaSpec(ITestOutputHelper output)
    {
        var seed = SpecEnvironment.NextSeed();
        output.WriteLine($"seed {seed}");
        _random = new RandomMessages(new Random(seed));
    }

    public static TheoryData<string> FamilyNames => new(Families.Keys);

    [Theory]
    [MemberData(nameof(FamilyNames))]
    public void Serializer_follows_the_schema(string family)
    {
        var (serializer, kinds) = Families[family];
        foreach (var kind in kinds.SelectMany(static kind => Enumerable.Repeat(kind, Rounds)))
        {
            var manifests = Manifests[kind.Name];
            var message = _random.Next(SchemaOf(kind));
            var value = Check(bytes => serializer.FromBinary(bytes, manifests[0]), serializer.ToBinary, message);
            Assert.IsType(kind, value);
            Assert.Contains(serializer.Manifest(value), manifests);
        }
    }

    [Fact]
    public void Raft_messages_follow_the_schema()
    {
        foreach (var kind in KindsOf<PeerMessage>().SelectMany(static kind => Enumerable.Repeat(kind, Rounds)))
        {
            var manifests = Manifests[kind.Name];
            var header = _random.Next<Proto.RaftHeader>();
            var hasTerm = kind.GetConstructors()[0].GetParameters().Any(static parameter => parameter.Name == "Term");
            header.Term = hasTerm ? header.Term : 0;
            var value = Check(
                bytes => RaftMessageCodec.Decode(WithChecksum(bytes, manifests[0]), manifests[0], header.ClusterId),
                message => EncodeRaft(message, header.ClusterId),
                header,
                _random.Next(SchemaOf(kind)));
            Assert.IsType(kind, value);
            Assert.Contains(RaftMessageCodec.ManifestOf(value), manifests);
        }
    }

    [Fact]
    public void Commands_follow_the_schema()
    {
        var kinds = KindsOf<RaftCommand>();
        var unseen = kinds.ToHashSet();
        for (var round = 0; round < Rounds * kinds.Length; round++)
        {
            var decoded = Check(
                static bytes => CommandCodec.Decode(bytes),
                static entry => CommandCodec.Encode(entry.RequestId, entry.Command, entry.Requester),
                _random.Next<Proto.Command>());
            unseen.Remove(decoded.Command.GetType());
        }

        Assert.Equal(typeof(EmptyOp), Assert.Single(unseen));
    }

    [Fact]
    public void Membership_changes_follow_the_schema()
    {
        for (var round = 0; round < Rounds; round++)
        {
            var (change, context) = (_random.Next<Proto.ConfigurationChange>(), _random.Next<Proto.MemberChange>());
            Check(static bytes => ConfigurationChangeCodec.Decode(bytes), ConfigurationChangeCodec.Encode, change);
            Check(static bytes => MemberChangeCodec.Decode(bytes), MemberChangeCodec.Encode, context);
        }
    }

    [Fact]
    public void Replicated_state_whole_or_split_follows_the_schema()
    {
        for (var round = 0; round < Rounds; round++)
        {
            var (message, quotas) = (_random.Next<Proto.ReplicatedState>(), _random.Next<Proto.ReplicatedQuotas>());
            var state = Check(
                static bytes => ReplicatedStateCodec.Decode(bytes), ReplicatedStateCodec.Encode, message, quotas);

            // A split state spells out the initial v2 store.
            message.V2 ??= Proto.V2State.Parser.ParseFrom(V2StateCodec.Encode(state.V2));
            var parts = ReplicatedStateCodec.Parts(state, bytesMax: 50).Prepend(ReplicatedStateCodec.EncodeHead(state));
            Assert.Equal(message, KnownFields(Proto.ReplicatedState.Descriptor, [.. parts.SelectMany(part => part)]));
        }
    }

    [Fact]
    public void Large_v2_store_is_deflated()
    {
        var v2 = _random.Next<Proto.V2State>();
        v2.Nodes.Add(new Proto.V2Node { Path = "/z", Value = new string('v', 64 * 1024) });
        var state = ReplicatedStateCodec.Decode(new Proto.ReplicatedState { V2 = v2 }.ToByteArray());

        var written = Proto.ReplicatedState.Parser.ParseFrom(ReplicatedStateCodec.Encode(state));

        using var inflated = new DeflateStream(new MemoryStream([.. written.V2Deflated]), CompressionMode.Decompress);
        Assert.Equal(v2, Proto.V2State.Parser.ParseFrom(inflated));
        FieldsByName.AssertEqual(v2, ReplicatedStateCodec.Decode(written.ToByteArray()).V2);
    }

    /// <summary>Each new field needs a recorded example, so this finds one that was added only to a codec.</summary>
    [Fact]
    public void Recorded_messages_have_no_field_outside_the_schema() =>
        Assert.All(Recorded.Lines("messages.txt").Where(static line => line.Length > 0), static line =>
        {
            var words = line.Split(' ');
            var (bytes, parts) = Rewrite(words[0], words[1], Convert.FromHexString(words[2].Trim('-')));
            Assert.Equal(bytes.Length, parts.Sum(part => KnownFields(part, bytes).CalculateSize()));
        });

    /// <summary>Passes a message through its codec, which drops the fields that are now reserved.</summary>
    private static (byte[] Bytes, MessageDescriptor[] Parts) Rewrite(string family, string manifest, byte[] bytes)
    {
        switch (family)
        {
            case "command":
                var entry = CommandCodec.Decode(bytes);
                var command = CommandCodec.Encode(entry.RequestId, entry.Command, entry.Requester);
                return (command, [Proto.Command.Descriptor]);
            case "raft":
                var message = RaftMessageCodec.Decode(bytes, manifest, clusterId: 0);
                return (EncodeRaft(message, clusterId: 0), [Proto.RaftHeader.Descriptor, SchemaOf(message.GetType())]);
            default:
                var serializer = Families[family].Serializer;
                var value = serializer.FromBinary(bytes, manifest);
                return (serializer.ToBinary(value), [SchemaOf(value.GetType())]);
        }
    }

    /// <param name="parts">The messages whose union is on the wire.</param>
    private static T Check<T>(Func<byte[], T> decode, Func<T, byte[]> encode, params IMessage[] parts)
        where T : notnull
    {
        byte[] bytes = [.. parts.SelectMany(static part => part.ToByteArray())];
        var value = decode(bytes);
        var written = encode(value);
        foreach (var part in parts)
        {
            FieldsByName.AssertEqual(part, value);
            Assert.Equal(part, KnownFields(part.Descriptor, written));
        }

        Assert.Equal(bytes.Length, written.Length);
        Assert.Equal(written, encode(decode([.. UnknownField, .. bytes])));
        return value;
    }

    private static IMessage KnownFields(MessageDescriptor schema, byte[] bytes) =>
        schema.Parser.WithDiscardUnknownFields(true).ParseFrom(bytes);

    /// <summary>Checks the checksum and returns the rest.</summary>
    private static byte[] EncodeRaft(object message, ulong clusterId)
    {
        var bytes = new byte[RaftMessageCodec.Size(message, clusterId)];
        RaftMessageCodec.Write(bytes, message, clusterId);
        var fields = bytes[..^5];
        Assert.Equal(WithChecksum(fields, RaftMessageCodec.ManifestOf(message)), bytes);
        return fields;
    }

    private static byte[] WithChecksum(byte[] fields, string manifest)
    {
        var crc = Crc32C.Compute([.. fields, .. Encoding.ASCII.GetBytes(manifest)]);
        return [.. fields, .. new Proto.RaftChecksum { Crc = crc }.ToByteArray()];
    }

    private static MessageDescriptor SchemaOf(Type kind) => Schemas.Find($"actoretcd.wire.{kind.Name}");

    private static Type[] KindsOf<T>() =>
        [.. typeof(T).Assembly.GetTypes().Where(static type => type.IsSubclassOf(typeof(T)) && !type.IsAbstract)];

    [GeneratedRegex(@"// (?<manifests>[A-Z]{2}\d?(, or \w+)?)\b.*\nmessage (?<name>\w+)")]
    private static partial Regex ManifestComment();

    private sealed record Family(SerializerWithStringManifest Serializer, Type[] Kinds);
}
