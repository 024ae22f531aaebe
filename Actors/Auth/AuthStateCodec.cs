using System.Text;
using ActorEtcd.Wire;

namespace ActorEtcd.Auth;

/// <summary>
/// The wire form of users and roles, as etcd's database holds them, and of the whole state in a checkpoint.
/// Schema: <c>Specs/Schema/Protos/state.proto</c>.
/// </summary>
internal static class AuthStateCodec
{
    public static byte[] Encode(AuthState state)
    {
        var writer = new ProtoBuffer();
        writer.Bool(1, state.IsEnabled);
        writer.UInt64(2, state.Revision);
        writer.Messages(3, state.Users.Values, Write);
        writer.Messages(4, state.Roles.Values, Write);
        return writer.Take();
    }

    /// <exception cref="MalformedMessageException">The bytes are not such a state.</exception>
    public static AuthState Decode(ReadOnlyMemory<byte> bytes)
    {
        ProtoFields fields = bytes;
        var state = AuthState.Of(
            fields.Bool(1), fields.UInt64(2), fields.Messages(3, DecodeUser), fields.Messages(4, DecodeRole));

        // It would be encoded as no bytes, which stand for the initial state.
        var isBlank = state is { IsEnabled: false, Revision: 0, Users.Count: 0, Roles.Count: 0 };
        return isBlank ? AuthState.Initial : state;
    }

    /// <summary>etcd: <c>authpb.User</c>.</summary>
    public static byte[] Encode(AuthUser user) => ProtoBuffer.Encode(user, Write);

    /// <exception cref="MalformedMessageException">The bytes are not a user.</exception>
    public static AuthUser DecodeUser(ProtoFields fields)
    {
        ProtoFields options = fields.Bytes(4);
        return new AuthUser(fields.String(1), fields.Bytes(2).ToArray(), options.Bool(1), fields.Strings(3));
    }

    /// <summary>etcd: <c>authpb.Role</c>.</summary>
    public static byte[] Encode(AuthRole role) => ProtoBuffer.Encode(role, Write);

    /// <exception cref="MalformedMessageException">The bytes are not a role.</exception>
    public static AuthRole DecodeRole(ProtoFields fields)
        => new(fields.String(1), fields.Messages(2, DecodePermission));

    /// <summary>etcd: <c>authpb.Permission</c>.</summary>
    public static byte[] Encode(Permission permission) => ProtoBuffer.Encode(permission, Write);

    /// <exception cref="MalformedMessageException">The bytes are not a permission.</exception>
    public static Permission DecodePermission(ProtoFields fields)
        => new((PermissionType)fields.Int32(1), fields.Bytes(2).ToArray(), fields.Bytes(3).ToArray());

    public static void Write(ProtoBuffer writer, AuthUser user)
    {
        writer.String(1, user.Name);
        writer.Bytes(2, user.PasswordHash.Span);
        foreach (var role in user.Roles)
        {
            writer.Message(3, Encoding.UTF8.GetBytes(role));
        }

        // etcd writes options always, also empty ones.
        writer.Message(4, user.HasNoPassword, static (options, hasNoPassword) => options.Bool(1, hasNoPassword));
    }

    public static void Write(ProtoBuffer writer, AuthRole role)
    {
        writer.String(1, role.Name);
        writer.Messages(2, role.Permissions, Write);
    }

    private static void Write(ProtoBuffer writer, Permission permission)
    {
        writer.Int64(1, (long)permission.Type);
        writer.Bytes(2, permission.Key.Span);
        writer.Bytes(3, permission.RangeEnd.Span);
    }
}
