using System.Collections.Immutable;
using ActorEtcd.Raft;
using ActorEtcd.Wire;

namespace ActorEtcd.Persistence.Serialization;

/// <summary>The protobuf form of <see cref="RecoveryDetails"/>: 1 last term; 2 next voter, repeated; 3 informed peer, repeated; 4 began empty.</summary>
internal static class RecoveryDetailsCodec
{
    public static int Size(RecoveryDetails details) => ProtoSize.Int64(1, details.LastTerm)
        + details.NextVoters.Sum(static id => ProtoSize.UInt64(2, id.Value))
        + details.InformedPeers.Sum(static id => ProtoSize.UInt64(3, id.Value))
        + ProtoSize.Bool(4, details.BeganEmpty);

    public static void Write(ref ProtoWriter writer, RecoveryDetails details)
    {
        writer.Int64(1, details.LastTerm);
        foreach (var voter in details.NextVoters)
        {
            writer.UInt64(2, voter.Value);
        }

        foreach (var peer in details.InformedPeers)
        {
            writer.UInt64(3, peer.Value);
        }

        writer.Bool(4, details.BeganEmpty);
    }

    /// <exception cref="MalformedMessageException">The bytes are malformed.</exception>
    public static RecoveryDetails Decode(ReadOnlyMemory<byte> bytes)
    {
        var lastTerm = 0L;
        var beganEmpty = false;
        SortedSet<MemberId> voters = [], informed = [];
        var reader = new ProtoReader(bytes);
        while (reader.Next())
        {
            switch (reader.Field)
            {
                case 1: lastTerm = reader.Int64(); break;
                case 2: voters.Add(new MemberId(reader.UInt64())); break;
                case 3: informed.Add(new MemberId(reader.UInt64())); break;
                case 4: beganEmpty = reader.Bool(); break;
                default: reader.Skip(); break;
            }
        }

        return new RecoveryDetails(lastTerm, Listed(voters), Listed(informed)) { BeganEmpty = beganEmpty };
    }

    private static ImmutableArray<MemberId> Listed(SortedSet<MemberId> members) => [.. members.Where(static id => !id.IsNone)];
}
