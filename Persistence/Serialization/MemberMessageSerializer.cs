using System.Runtime.Serialization;
using ActorEtcd.Members;
using ActorEtcd.Wire;
using Akka.Actor;
using Akka.Serialization;

namespace ActorEtcd.Persistence.Serialization;

/// <summary>
/// Serializes membership messages as protobuf: 1 cluster id, 2 sender or member,
/// 3 recipient, 4 number, 5 a probe's commit index, or 1 from a member that is not ready.
/// </summary>
internal sealed class MemberMessageSerializer(ExtendedActorSystem system) : SerializerWithStringManifest(system)
{
    private const string ProbeManifest = "MP";
    private const string AliveManifest = "MA";
    private const string RemovedManifest = "MR";

    public override int Identifier => 2105;

    public override string Manifest(object o) => o switch
    {
        ProbeMember => ProbeManifest,
        MemberAlive => AliveManifest,
        MemberRemoved => RemovedManifest,
        _ => throw new ArgumentException($"{o.GetType()} is not a membership message", nameof(o)),
    };

    public override byte[] ToBinary(object obj) => obj switch
    {
        ProbeMember m => Write(m.ClusterId, m.From, m.To, m.Number, m.Committed),
        MemberAlive m => Write(m.ClusterId, m.From, MemberId.None, m.Number, m.IsUnready ? 1 : 0),
        MemberRemoved m => Write(m.ClusterId, m.Member, MemberId.None, number: 0, standing: 0),
        _ => throw new ArgumentException($"{obj.GetType()} is not a membership message", nameof(obj)),
    };

    /// <exception cref="SerializationException">The bytes are malformed or the manifest is unknown.</exception>
    public override object FromBinary(byte[] bytes, string manifest)
    {
        try
        {
            return Read(bytes, manifest);
        }
        catch (MalformedMessageException malformed)
        {
            throw new SerializationException($"malformed membership message: {malformed.Message}", malformed);
        }
    }

    private static byte[] Write(ulong clusterId, MemberId from, MemberId to, long number, long standing)
    {
        var bytes = new byte[
            ProtoSize.UInt64(1, clusterId)
            + ProtoSize.UInt64(2, from.Value)
            + ProtoSize.UInt64(3, to.Value)
            + ProtoSize.Int64(4, number)
            + ProtoSize.Int64(5, standing)];
        var writer = new ProtoWriter(bytes);
        writer.UInt64(1, clusterId);
        writer.UInt64(2, from.Value);
        writer.UInt64(3, to.Value);
        writer.Int64(4, number);
        writer.Int64(5, standing);
        return bytes;
    }

    private static MemberPeerMessage Read(byte[] bytes, string manifest)
    {
        var reader = new ProtoReader(bytes);
        ulong clusterId = 0, from = 0, to = 0;
        long number = 0, standing = 0;
        while (reader.Next())
        {
            switch (reader.Field)
            {
                case 1: clusterId = reader.UInt64(); break;
                case 2: from = reader.UInt64(); break;
                case 3: to = reader.UInt64(); break;
                case 4: number = reader.Int64(); break;
                case 5: standing = reader.Int64(); break;
                default: reader.Skip(); break;
            }
        }

        return manifest switch
        {
            ProbeManifest => new ProbeMember(clusterId, new MemberId(from), new MemberId(to), number, standing),
            AliveManifest => new MemberAlive(clusterId, new MemberId(from), number, standing != 0),
            RemovedManifest => new MemberRemoved(clusterId, new MemberId(from)),
            _ => throw new SerializationException($"unknown manifest '{manifest}' of a membership message"),
        };
    }
}
