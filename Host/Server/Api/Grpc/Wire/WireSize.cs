using ActorEtcd.Wire;

namespace ActorEtcd.Host.Server.Api.Grpc.Wire;

/// <summary>Sizes of protobuf's wire forms. Fields with the default value are not written and count zero.</summary>
internal static class WireSize
{
    /// <summary>An integer field with a tag of one byte (numbers 1 to 15).</summary>
    public static int Field(ulong value) => value == 0 ? 0 : 1 + Varint.Size(value);

    public static int Field(long value) => Field((ulong)value);

    public static int Field(bool value) => value ? 2 : 0;

    /// <summary>A length-delimited field that is present, with a tag of one byte.</summary>
    public static long Delimited(long length) => 1 + Varint.Size((ulong)length) + length;
}
