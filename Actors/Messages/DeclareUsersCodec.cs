using ActorEtcd.Auth;
using ActorEtcd.Wire;

namespace ActorEtcd.Messages;

/// <summary>The wire form of <see cref="DeclareUsersRequest"/>. Schema: <c>commands.proto</c>.</summary>
internal static class DeclareUsersCodec
{
    public const int Field = 5201;

    public static byte[] Encode(DeclareUsersRequest request)
    {
        var writer = new ProtoBuffer();
        writer.UInt64(1, request.AuthRevision);
        writer.UInt64(2, request.DeclarationsDigest);
        writer.Bytes(3, request.Declarations.Span);
        writer.Messages(4, request.Users, AuthStateCodec.Write);
        writer.Messages(5, request.Roles, AuthStateCodec.Write);
        writer.Strings(6, request.DeletedUsers);
        writer.Strings(7, request.DeletedRoles);
        return writer.Take();
    }

    /// <exception cref="MalformedMessageException">The bytes are not such a command.</exception>
    public static DeclareUsersRequest Decode(ProtoFields fields)
        => new(fields.UInt64(1), fields.UInt64(2), fields.Bytes(3).ToArray())
        {
            Users = fields.Messages(4, AuthStateCodec.DecodeUser),
            Roles = fields.Messages(5, AuthStateCodec.DecodeRole),
            DeletedUsers = fields.Strings(6),
            DeletedRoles = fields.Strings(7),
        };
}
