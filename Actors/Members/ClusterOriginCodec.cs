using ActorEtcd.Log;
using ActorEtcd.Wire;

namespace ActorEtcd.Members;

/// <summary>The wire form of <see cref="ClusterOrigin"/>. Schema: <c>Specs/Schema/Protos/state.proto</c>.</summary>
internal static class ClusterOriginCodec
{
    public static ClusterOrigin Decode(ProtoFields fields)
        => new(fields.Bool(1), fields.Int64(2), fields.Messages(3, DecodeLog));

    public static void Write(ProtoBuffer writer, ClusterOrigin origin)
    {
        writer.Bool(1, origin.IsCopy);
        writer.Int64(2, origin.Revision);
        writer.Messages(3, origin.Replaced, WriteLog);
    }

    private static ReplacedLog DecodeLog(ProtoFields fields)
        => new(fields.UInt64(1), fields.Messages(2, DecodeTerm), fields.Int64(3), fields.Bool(4), fields.UInt64(5));

    private static TermStart DecodeTerm(ProtoFields fields)
        => new(fields.Int64(1), fields.Int64(2), (uint)fields.UInt64(3));

    private static void WriteLog(ProtoBuffer writer, ReplacedLog log)
    {
        writer.UInt64(1, log.ClusterId);
        writer.Messages(2, log.Terms, WriteTerm);
        writer.Int64(3, log.LastIndex);
        writer.Bool(4, log.IsKept);
        writer.UInt64(5, log.Record);
    }

    private static void WriteTerm(ProtoBuffer writer, TermStart start)
    {
        writer.Int64(1, start.Index);
        writer.Int64(2, start.Term);
        writer.UInt64(3, start.Nonce);
    }
}
