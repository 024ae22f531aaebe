using System.Text;
using ActorEtcd.Messages;
using ActorEtcd.Wire;

namespace ActorEtcd.Host.Member.Import;

/// <summary>
/// Up to 3.4, etcd logs passwords in clear text and each member hashes them when applying. Our log holds hashes, so conversion hashes
/// them.
/// </summary>
internal static class EtcdPasswords
{
    private const int BcryptCost = 10;
    private const int UserAddField = 1100;
    private const int ChangePasswordField = 1103;

    /// <summary>etcd: <c>AuthUserAddRequest</c> and <c>AuthUserChangePasswordRequest</c> have it in the same place.</summary>
    private const int PasswordField = 2;

    /// <returns>The bytes of the entry, with a hash in the place of a password.</returns>
    /// <exception cref="MalformedMessageException">The bytes are no command.</exception>
    public static ReadOnlyMemory<byte> Hashed(ReadOnlyMemory<byte> data)
    {
        var password = PasswordIn(data);
        if (password.IsEmpty)
        {
            return data;
        }

        var decoded = CommandCodec.Decode(data);
        RaftCommand command = decoded.Command switch
        {
            AuthRequest.UserAdd { HashedPassword.Length: 0, HasNoPassword: false } add => add with { HashedPassword = Hash(password) },
            AuthRequest.UserChangePassword { HashedPassword.Length: 0 } change => change with { HashedPassword = Hash(password) },
            var other => other,
        };
        return CommandCodec.Encode(decoded.RequestId, command, decoded.Requester);
    }

    private static ReadOnlyMemory<byte> PasswordIn(ReadOnlyMemory<byte> data)
    {
        var reader = new ProtoReader(data);
        while (reader.Next())
        {
            if (reader.Field is UserAddField or ChangePasswordField)
            {
                return FieldOf(reader.Bytes(), PasswordField);
            }

            reader.Skip();
        }

        return default;
    }

    private static ReadOnlyMemory<byte> FieldOf(ReadOnlyMemory<byte> message, int field)
    {
        var reader = new ProtoReader(message);
        return reader.Seek(field) ? reader.Bytes() : default;
    }

    private static string Hash(ReadOnlyMemory<byte> password)
        => Convert.ToBase64String(Encoding.ASCII.GetBytes(BCrypt.Net.BCrypt.HashPassword(Encoding.UTF8.GetString(password.Span), BcryptCost)));
}
