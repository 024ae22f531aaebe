using System.Buffers.Text;
using System.Runtime.InteropServices;
using System.Security.Cryptography;
using System.Text;
using ActorEtcd.Auth;
using ActorEtcd.Host.Server.Api.Grpc;

namespace ActorEtcd.Host.Server.Api.Auth;

/// <summary>
/// Binds a JSON client's simple token to its certificate, so that any member can verify the login without the token's
/// record. etcd checked no renewal before 3.6.9, and clients of that time give up their lease when one is refused.
/// Invariant: the binding authorizes only renewals, only with the same key, and only until the password changes.
/// </summary>
internal static class BoundTokens
{
    private const char Separator = '~';

    /// <summary>Appends the user's name and a MAC.</summary>
    public static string Bind(string prefix, AuthUser user, ClientKey key)
    {
        var signed = $"{prefix}{Separator}{Base64Url.EncodeToString(Encoding.UTF8.GetBytes(user.Name))}{Separator}";

        // The salted hash is a secret that all members share.
        byte[] message = [.. SHA256.HashData(key.PublicKey), .. Encoding.UTF8.GetBytes(signed)];
        return signed + Base64Url.EncodeToString(HMACSHA256.HashData(user.PasswordHash.Span, message));
    }

    /// <summary>The user who got the token with this key and with its current password; otherwise null.</summary>
    public static string? UserOf(string token, ClientKey key, AuthState auth)
    {
        var bound = token.Split('.', 2)[0];
        if (bound.Split(Separator, 3) is not [var prefix, var encodedName, _] || !Base64Url.IsValid(encodedName))
        {
            return null;
        }

        var user = auth.FindUser(Encoding.UTF8.GetString(Base64Url.DecodeFromChars(encodedName)));
        var hasSecret = user is { HasNoPassword: false, PasswordHash.IsEmpty: false };
        return hasSecret && AreEqual(bound, Bind(prefix, user!, key)) ? user!.Name : null;
    }

    private static bool AreEqual(ReadOnlySpan<char> one, ReadOnlySpan<char> other)
        => CryptographicOperations.FixedTimeEquals(MemoryMarshal.AsBytes(one), MemoryMarshal.AsBytes(other));
}
