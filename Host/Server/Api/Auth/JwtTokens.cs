using System.Buffers.Text;
using System.Collections.Concurrent;
using System.Globalization;
using System.Text;
using System.Text.Json;
using ActorEtcd.Auth;
using ActorEtcd.Wire;

namespace ActorEtcd.Host.Server.Api.Auth;

/// <summary>
/// Signed JSON web tokens (etcd: <c>auth/jwt.go</c>). They are stateless, and valid until they expire or the auth revision changes.
/// </summary>
internal sealed class JwtTokens(JwtKeyFiles keys, TimeSpan ttl, TimeProvider clock) : IAuthTokens
{
    /// <summary>The size of the cache of verified tokens. It is cleared when full.</summary>
    private const int KnownMax = 10_000;

    private const int TokenLengthMax = 16 * 1024;
    private const string ClusterClaim = "etcd_cluster_id";

    private readonly ConcurrentDictionary<string, Claims> _known = new(StringComparer.Ordinal);

    public JwtKeyFiles Keys => keys;

    /// <summary>
    /// The cluster id that clients see; null before the member listens. A restored or detached cluster has the users
    /// and perhaps the key of another, whose tokens must not outlast a revocation here.
    /// </summary>
    public Func<ulong>? ClusterId { get; set; }

    public string NewPrefix() => string.Empty;

    public string Sign(string user, ulong authRevision)
    {
        var key = keys.Current();
        if (!key.CanSign)
        {
            throw new EtcdException(EtcdError.VerifyOnly);
        }

        var header = Write(writer =>
        {
            writer.WriteString("alg", key.Method);
            writer.WriteString("typ", "JWT");
        });
        var claims = Write(writer =>
        {
            if (ClusterId?.Invoke() is { } cluster)
            {
                writer.WriteString(ClusterClaim, cluster.ToString("x", CultureInfo.InvariantCulture));
            }

            writer.WriteNumber("exp", clock.GetUtcNow().Add(ttl).ToUnixTimeSeconds());
            writer.WriteNumber("revision", authRevision);
            writer.WriteString("username", user);
        });
        var signed = $"{header}.{claims}";
        return $"{signed}.{Base64Url.EncodeToString(key.Sign(Encoding.ASCII.GetBytes(signed)))}";
    }

    public AuthInfo? Find(string token, ulong authRevision)
    {
        var key = keys.Current();
        if (!_known.TryGetValue(token, out var claims) || claims.Key != key)
        {
            claims = Verify(key, token);
            if (claims is null)
            {
                return null;
            }

            if (_known.Count >= KnownMax)
            {
                _known.Clear();
            }

            _known[token] = claims;
        }

        var now = clock.GetUtcNow().ToUnixTimeSeconds();

        // The tokens of etcd and of other issuers name no cluster.
        var isForeign = claims.ClusterId is { } named && named != ClusterId?.Invoke();
        return now < claims.ExpiresAt && now >= claims.NotBefore && !isForeign ? claims.Info : null;
    }

    public long IndexOf(string token) => 0;

    public void Assign(string token, string user)
    {
        // Signed tokens are not stored.
    }

    public void Invalidate(string user)
    {
        // The changed auth revision invalidates the token.
    }

    public void Clear()
    {
        // Signed tokens are not stored.
    }

    public void PassOver(long index)
    {
        // Signed tokens do not come from log entries.
    }

    private static string Write(Action<Utf8JsonWriter> fields)
        => Base64Url.EncodeToString(JsonObjects.Encode(fields).Span);

    private static Claims? Verify(JwtKey key, string token)
    {
        var parts = token.Length > TokenLengthMax ? [] : token.Split('.');
        try
        {
            if (parts.Length != 3 || !HasMethod(key, Base64Url.DecodeFromChars(parts[0])))
            {
                return null;
            }

            var signed = Encoding.ASCII.GetBytes($"{parts[0]}.{parts[1]}");
            return key.Verify(signed, Base64Url.DecodeFromChars(parts[2]))
                ? Read(key, Base64Url.DecodeFromChars(parts[1]))
                : null;
        }
        catch (Exception malformed) when (malformed is FormatException or JsonException or InvalidOperationException or OverflowException)
        {
            return null;
        }
    }

    // Always use the configured method: a token must not choose how it is verified.
    private static bool HasMethod(JwtKey key, byte[] header)
    {
        using var json = JsonDocument.Parse(header);
        return json.RootElement.TryGetProperty("alg", out var method) && method.GetString() == key.Method;
    }

    private static Claims? Read(JwtKey key, byte[] claims)
    {
        using var json = JsonDocument.Parse(claims);
        var root = json.RootElement;
        if (!root.TryGetProperty("username", out var user)
            || !root.TryGetProperty("revision", out var revision)
            || user.GetString() is not { } name)
        {
            return null;
        }

        return new Claims(
            key,
            new AuthInfo(name, checked((ulong)revision.GetDouble())),
            TimeOf(root, "exp") ?? double.PositiveInfinity,
            TimeOf(root, "nbf") ?? double.NegativeInfinity,
            root.TryGetProperty(ClusterClaim, out var cluster)
                ? ulong.Parse(cluster.ToString(), NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture)
                : null);
    }

    private static double? TimeOf(JsonElement root, string name)
        => root.TryGetProperty(name, out var time) ? time.GetDouble() : null;

    private sealed record Claims(JwtKey Key, AuthInfo Info, double ExpiresAt, double NotBefore, ulong? ClusterId);
}
