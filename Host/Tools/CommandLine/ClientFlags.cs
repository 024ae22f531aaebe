using ActorEtcd.Host.Client.EtcdClient;
using ActorEtcd.Host.Client.Tls.Platform;
using ActorEtcd.Host.Tools.Output;

namespace ActorEtcd.Host.Tools.CommandLine;

/// <summary>Turns the global flags into the options of a client.</summary>
internal static class ClientFlags
{
    /// <exception cref="CtlException">A flag has an invalid value.</exception>
    public static ClusterClientOptions OptionsOf(CtlContext context) => OptionsOf(context, EndpointsOf(context));

    /// <exception cref="CtlException">A flag has an invalid value.</exception>
    public static ClusterClientOptions OptionsOf(CtlContext context, IReadOnlyList<string> endpoints)
    {
        var flags = context.Flags;
        if (flags.Switch("debug"))
        {
            PrintFlags(context);
        }

        foreach (string file in new[] { "cert", "key", "cacert" })
        {
            if (flags.IsGiven(file) && flags.Text(file).Length == 0)
            {
                throw CtlException.BadArguments($"empty string is passed to --{file} option");
            }
        }

        var (user, password) = CredentialsOf(flags.Text("user"), flags.Text("password"), "Password: ", context);
        string token = flags.Text("auth-jwt-token");
        return new ClusterClientOptions
        {
            Endpoints = [.. endpoints.Select(EndpointOf)],
            DialTimeout = flags.Duration("dial-timeout"),
            KeepAliveTime = flags.Duration("keepalive-time"),
            KeepAliveTimeout = flags.Duration("keepalive-timeout"),
            User = token.Length > 0 ? null : user,
            Password = password,
            Token = token.Length > 0 ? token : null,
            RequestBytesMax = (int)flags.Number("max-request-bytes"),
            ResponseBytesMax = flags.Number("max-recv-bytes") is > 0 and var limit ? (int)limit : int.MaxValue,
            Tls = TlsOf(
                flags.Text("cert"),
                flags.Text("key"),
                flags.Text("cacert"),
                flags.Switch("insecure-discovery") ? "" : flags.Text("discovery-srv"),
                flags.Switch("insecure-transport"),
                flags.Switch("insecure-skip-tls-verify"),
                context.Version),
            EndsWithProcess = context.Console.IsProcess,
            Warn = context.Warn,
        };
    }

    /// <summary>Returns the endpoints from SRV discovery, falling back to <c>--endpoints</c>.</summary>
    public static IReadOnlyList<string> EndpointsOf(CtlContext context)
    {
        var flags = context.Flags;
        string domain = flags.Text("discovery-srv");
        if (domain.Length > 0)
        {
            var found = SrvEndpoints.Find(domain, flags.Text("discovery-srv-name"), flags.Switch("insecure-discovery"), context.Error);
            if (found.Count > 0)
            {
                return found;
            }
        }

        return [.. flags.List("endpoints").Select(static endpoint => ClientEndpoint.WithoutLogin(endpoint.Trim()))];
    }

    /// <summary>Returns TLS settings if a TLS flag is set or insecure transport is disabled; otherwise null.</summary>
    public static ClientTls? TlsOf(
        string certificate, string key, string roots, string serverName, bool clearText, bool skipsVerification, CtlVersion version)
    {
        bool isDefault = certificate.Length + key.Length + roots.Length + serverName.Length > 0
            || !clearText
            || (skipsVerification && version.SkipVerifyImpliesTls);
        if (isDefault)
        {
            OpenSslLibrary.Require();
        }

        return isDefault || skipsVerification
            ? ClientTls.Load(certificate, key, roots, serverName, skipsVerification, isDefault)
            : null;
    }

    /// <summary>Reads credentials from <c>name:password</c> or from separate flags, and prompts for a missing password.</summary>
    public static (string? User, string Password) CredentialsOf(
        string user, string password, string prompt, CtlContext context)
    {
        if (user.Length == 0)
        {
            return (null, "");
        }

        if (password.Length > 0)
        {
            return (user, password);
        }

        int colon = user.IndexOf(':', StringComparison.Ordinal);
        return colon < 0 ? (user, Ask(context, prompt)) : (user[..colon], user[(colon + 1)..]);
    }

    public static string Ask(CtlContext context, string prompt)
    {
        try
        {
            return context.Console.AskPassword(prompt);
        }
        catch (EndOfStreamException end)
        {
            throw new CtlException(CtlExit.Error, end.Message);
        }
    }

    private static ClientEndpoint EndpointOf(string text)
    {
        var endpoint = ClientEndpoint.TryParse(text)
            ?? throw CtlException.BadArguments($"invalid endpoint \"{text}\": its path or host is empty or too long");
        if (endpoint.IsSecure == true)
        {
            OpenSslLibrary.Require();
        }

        return endpoint;
    }

    private static void PrintFlags(CtlContext context)
    {
        foreach (var flag in CtlFlags.Globals.OrderBy(static flag => flag.Name, StringComparer.Ordinal))
        {
            string value = (flag.Name, context.Flags.Text(flag.Name)) switch
            {
                ("password" or "auth-jwt-token", not "") => "***",
                ("user", var user) when user.Split(':') is [var name, _, ..] => $"{name}:***",
                ("endpoints", var list) => string.Join(',', list.Split(',').Select(ClientEndpoint.WithoutLogin)),
                (_, var text) => text,
            };
            context.Error($"{CtlFlags.VariableOf(flag.Name)}={(flag.Kind == CtlFlagKind.List ? $"[{value}]" : value)}");
        }
    }
}
