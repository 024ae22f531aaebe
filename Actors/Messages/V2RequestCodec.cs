using ActorEtcd.Wire;

namespace ActorEtcd.Messages;

/// <summary>
/// Encodes <see cref="V2Request"/> as etcd's <c>Request</c>. Schema: <c>Specs/Schema/Protos/commands.proto</c>.
/// </summary>
internal static class V2RequestCodec
{
    /// <summary>The request's field in <c>InternalRaftRequest</c>.</summary>
    public const int Field = 2;

    private const int PrevExistField = 8;
    private const int RefreshField = 17;

    public static byte[] Encode(ulong requestId, V2Request request)
    {
        var writer = new ProtoBuffer();
        writer.UInt64(1, requestId);
        writer.String(2, request.Method);
        writer.String(3, request.Path);
        writer.String(4, request.Value);
        writer.Bool(5, request.IsDirectory);
        writer.String(6, request.PrevValue);
        writer.UInt64(7, request.PrevIndex);
        writer.OptionalBool(PrevExistField, request.PrevExist);
        writer.Int64(9, request.ExpiresAt);
        writer.Bool(12, request.IsRecursive);
        writer.Bool(13, request.IsSorted);
        writer.Int64(15, request.Time);
        writer.OptionalBool(RefreshField, request.Refresh);
        return writer.Take();
    }

    /// <exception cref="MalformedMessageException">The bytes are not a valid request.</exception>
    public static V2Request Read(ReadOnlyMemory<byte> bytes)
    {
        var request = new V2Request(string.Empty, string.Empty);
        var reader = new ProtoReader(bytes);
        while (reader.Next())
        {
            switch (reader.Field)
            {
                case 2: request = request with { Method = reader.String() }; break;
                case 3: request = request with { Path = V2Path.Clean(reader.String()) }; break;
                case 4: request = request with { Value = reader.String() }; break;
                case 5: request = request with { IsDirectory = reader.Bool() }; break;
                case 6: request = request with { PrevValue = reader.String() }; break;
                case 7: request = request with { PrevIndex = reader.UInt64() }; break;
                case PrevExistField: request = request with { PrevExist = reader.Bool() }; break;
                case 9: request = request with { ExpiresAt = reader.Int64() }; break;
                case 12: request = request with { IsRecursive = reader.Bool() }; break;
                case 13: request = request with { IsSorted = reader.Bool() }; break;
                case 15: request = request with { Time = reader.Int64() }; break;
                case RefreshField: request = request with { Refresh = reader.Bool() }; break;
                default: reader.Skip(); break;
            }
        }

        return request.Method.Length > 0 ? request : throw new MalformedMessageException("the v2 request has no method");
    }
}
