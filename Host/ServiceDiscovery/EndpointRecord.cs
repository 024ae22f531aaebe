using System.Net;
using System.Text.Json;
using System.Text.Json.Nodes;

namespace ActorEtcd.Host.ServiceDiscovery;

/// <summary>An address as etcd's <c>naming/endpoints</c> stores it: JSON, in any key below a target.</summary>
/// <remarks>
/// Our keys are <c>TARGET/SCHEME/HOST:PORT</c>. The scheme is not in the metadata, because versions of gRPC for Go
/// panic or fail to connect when an address has any.
/// </remarks>
/// <param name="Scheme">Null if the registration names none, as those of Go services do.</param>
/// <param name="Host">An IPv6 address is in brackets.</param>
internal sealed record EndpointRecord(string? Scheme, string Host, int Port)
{
    public const string DefaultPrefix = "services/";

    /// <summary>Unknown to <see cref="Uri"/>, so it has no default port.</summary>
    private const string NoScheme = "unspecified";

    /// <summary>Identifies the process that has the address to itself, if any. Go ignores this field.</summary>
    public string? Owner { get; init; }

    public string Address => $"{Host}:{Port}";

    public bool IsWildcard => IPAddress.TryParse(Host, out var address)
        && (address.Equals(IPAddress.Any) || address.Equals(IPAddress.IPv6Any));

    public bool IsLoopback => new Uri($"http://{Address}").IsLoopback;

    /// <summary>Reads <c>host:port</c>, or a URL of HTTP or HTTPS without a path. Null for anything else.</summary>
    public static EndpointRecord? FromAddress(string address)
    {
        var url = address.Contains("://", StringComparison.Ordinal) ? address : $"{NoScheme}://{address}";
        return Uri.TryCreate(url, UriKind.Absolute, out var uri)
            && uri is { Scheme: "http" or "https" or NoScheme, Port: > 0, PathAndQuery: "/", UserInfo: "" }
            && Uri.TryCreate($"http://{uri.Host}", UriKind.Absolute, out _)
                ? new(uri.Scheme == NoScheme ? null : uri.Scheme, uri.Host, uri.Port)
                : null;
    }

    /// <param name="instance">The part of the key after the target and its slash.</param>
    /// <returns>Null if the value has no address that a caller could reach.</returns>
    public static EndpointRecord? FromEntry(string instance, Bytes value)
    {
        var scheme = instance.Split('/') is [("http" or "https") and var first, _] ? first : null;
        return TextIn(value, "Addr") is { } address && FromAddress(address) is { IsWildcard: false } found
            ? found with { Scheme = found.Scheme ?? scheme, Owner = TextIn(value, nameof(Owner)) }
            : null;
    }

    /// <summary>A key for the log. Any client of the store may have chosen it.</summary>
    public static string Printable(string key)
        => string.Concat(key.Select(static letter => char.IsControl(letter) ? '?' : letter));

    public string KeyBelow(string target) => Scheme is null ? $"{target}/{Address}" : $"{target}/{Scheme}/{Address}";

    public string ToJson()
        => new JsonObject { ["Op"] = 0, ["Addr"] = Address, ["Metadata"] = null, [nameof(Owner)] = Owner }
            .ToJsonString();

    private static string? TextIn(Bytes value, string name)
    {
        try
        {
            // Go also ignores the case of names, and takes the last of duplicates.
            using var json = JsonDocument.Parse(value.ToString().TrimStart('\uFEFF'));
            return json.RootElement.EnumerateObject()
                .Where(property => property.Name.Equals(name, StringComparison.OrdinalIgnoreCase))
                .Select(static property => property.Value.GetString())
                .LastOrDefault();
        }
        catch (Exception invalid) when (invalid is JsonException or InvalidOperationException)
        {
            return null;
        }
    }
}
