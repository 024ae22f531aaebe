using ActorEtcd.Auth;
using ActorEtcd.Host.Client.Text;
using ActorEtcd.Host.Client.Tls;
using ActorEtcd.Host.Config;
using ActorEtcd.Persistence;

namespace ActorEtcd.Host.Server.Api.Auth;

/// <summary>Parses <c>--auth-token</c>: <c>simple</c>, or <c>jwt,pub-key=…,priv-key=…,sign-method=…,ttl=…</c>.</summary>
internal static class TokenOptions
{
    private static readonly TimeSpan TtlDefault = TimeSpan.FromMinutes(5);
    private static readonly string[] JwtOptions = ["ttl", "sign-method", "pub-key", "priv-key"];

    /// <param name="text">The flag's value.</param>
    /// <param name="simpleTtl">How long simple tokens live after their last use (<c>--auth-token-ttl</c>).</param>
    /// <exception cref="ConfigException">The value, or what it names, cannot be used.</exception>
    public static IAuthTokens Parse(string text, TimeSpan simpleTtl, TimeProvider clock)
    {
        var parts = text.Split(',');
        var options = new Dictionary<string, string>();
        foreach (var option in parts.Skip(1))
        {
            if (option.Split('=') is not [var name, var value] || !options.TryAdd(name, value))
            {
                throw Invalid(text, $"unknown or duplicate option \"{option}\"");
            }
        }

        return parts[0].ToLowerInvariant() switch
        {
            "simple" => new SimpleTokens(simpleTtl > TimeSpan.Zero ? simpleTtl : TtlDefault, clock),
            "jwt" => Jwt(text, options, clock),
            "" => NoAuthTokens.Instance,
            _ => throw Invalid(text, "expected simple or jwt"),
        };
    }

    /// <summary>The names of the options that the token type does not read. etcd starts with them too.</summary>
    public static IEnumerable<string> IgnoredIn(string text)
    {
        var parts = text.Split(',');
        var isJwt = parts[0].Equals("jwt", StringComparison.OrdinalIgnoreCase);
        return parts.Skip(1).Select(static option => option.Split('=')[0]).Except(isJwt ? JwtOptions : []);
    }

    private static JwtTokens Jwt(string text, Dictionary<string, string> options, TimeProvider clock)
    {
        try
        {
            var ttl = TtlDefault;
            if (options.TryGetValue("ttl", out var given) && given.Length > 0 && !GoDuration.TryParse(given, out ttl))
            {
                throw new ConfigException($"invalid ttl duration \"{given}\"");
            }

            var key = new JwtKeyFiles(
                options.GetValueOrDefault("sign-method", string.Empty),
                Read(options.GetValueOrDefault("pub-key")),
                Read(options.GetValueOrDefault("priv-key")),
                clock);
            return new JwtTokens(key, ttl, clock);
        }
        catch (Exception error) when (error is ConfigException or IOException or UnauthorizedAccessException)
        {
            throw Invalid(text, FileFailure.Of(error));
        }
    }

    private static SecretFile? Read(string? path) => string.IsNullOrEmpty(path) ? null : new SecretFile(path);

    private static ConfigException Invalid(string text, string reason)
        => new($"invalid value \"{text}\" for flag --auth-token: auth: invalid auth options: {reason}");
}
