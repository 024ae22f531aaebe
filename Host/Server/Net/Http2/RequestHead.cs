using System.Buffers;
using System.Globalization;
using ActorEtcd.Host.Client.Http2;
using Microsoft.AspNetCore.Http;

namespace ActorEtcd.Host.Server.Net.Http2;

/// <summary>The immutable method, path and headers of a request. Clients repeat them, so calls share one instance.</summary>
internal sealed class RequestHead
{
    private const string GrpcContentType = "application/grpc";

    private static readonly SearchValues<char> TokenChars =
        SearchValues.Create("!#$%&'*+-.^_`|~0123456789abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ");

    private RequestHead(string method, string scheme, string target, HeaderList headers, long? contentLength)
    {
        ContentLength = contentLength;
        Method = HttpMethods.GetCanonicalizedValue(method);
        Scheme = scheme;
        Target = target;
        int query = target.IndexOf('?', StringComparison.Ordinal);
        Query = query < 0 ? string.Empty : target[query..];
        Path = DecodedPath(query < 0 ? target : target[..query]);
        Headers = headers;
        Bytes = 3L * (target.Length + headers.Sum(static header => header.Key.Length + header.Value.ToString().Length));
        AwaitsContinue = headers["expect"].ToString().Equals("100-continue", StringComparison.OrdinalIgnoreCase);
        string type = headers["content-type"].ToString();
        IsGrpc = type.StartsWith(GrpcContentType, StringComparison.OrdinalIgnoreCase)
            && (type.Length == GrpcContentType.Length || type[GrpcContentType.Length] is '+' or ';');
    }

    public string Method { get; }

    public string Scheme { get; }

    /// <summary>The raw path and query.</summary>
    public string Target { get; }

    public string Path { get; }

    /// <summary>The query, including its question mark; empty if there is none.</summary>
    public string Query { get; }

    public HeaderList Headers { get; }

    /// <summary>The memory of the fields, which are kept as bytes and as UTF-16.</summary>
    public long Bytes { get; }

    public long? ContentLength { get; }

    public bool IsGrpc { get; }

    /// <summary>The client waits for 100 Continue before sending the body.</summary>
    public bool AwaitsContinue { get; }

    /// <summary>Builds the request from its fields; null if it is malformed (RFC 9113, section 8.3) or a CONNECT request.</summary>
    public static RequestHead? Of(ReadOnlySpan<HeaderField> fields)
    {
        HeaderField? method = null, scheme = null, target = null, authority = null;
        for (; fields is [{ IsRequestPseudoHeader: true } field, ..]; fields = fields[1..])
        {
            bool isAccepted = field.Kind switch
            {
                HeaderKind.Method => TrySet(ref method, field),
                HeaderKind.Scheme => TrySet(ref scheme, field),
                HeaderKind.Path => TrySet(ref target, field),
                _ => TrySet(ref authority, field),
            };
            if (!isAccepted)
            {
                return null;
            }
        }

        return method is not null && scheme is not null && target is not null
            && IsValid(method.ValueText, scheme.ValueText, target.ValueText)
            && HeadersOf(fields, authority, out long? contentLength) is { } headers
            ? new RequestHead(method.ValueText, scheme.ValueText, target.ValueText, headers, contentLength)
            : null;
    }

    private static bool TrySet(ref HeaderField? slot, HeaderField field)
    {
        bool isFirst = slot is null;
        slot = field;
        return isFirst && field.IsAllowed;
    }

    private static bool IsValid(string method, string scheme, string target)
        => method is not ("" or "CONNECT") && !method.AsSpan().ContainsAnyExcept(TokenChars) && scheme.Length > 0
            && (target.StartsWith('/') || (target == "*" && method == "OPTIONS"));

    private static HeaderList? HeadersOf(ReadOnlySpan<HeaderField> fields, HeaderField? authority, out long? contentLength)
    {
        var headers = new HeaderList(fields.Length + 1) { IsReadOnly = true };
        HeaderField? host = null;
        List<string>? cookies = null;
        contentLength = null;
        foreach (HeaderField field in fields)
        {
            if (field.IsRequestPseudoHeader || !field.IsAllowed)
            {
                return null;
            }

            switch (field.NameText)
            {
                case "host" when host is not null:
                    return null;
                case "host":
                    host = field;
                    break;
                case "cookie":
                    (cookies ??= []).Add(field.ValueText);
                    break;
                case "content-length":
                    if (!long.TryParse(field.ValueText, NumberStyles.None, CultureInfo.InvariantCulture, out long length) || length != (contentLength ?? length))
                    {
                        return null;
                    }

                    if (contentLength is null)
                    {
                        headers.Join(field.NameText, field.ValueText);
                    }

                    contentLength = length;
                    break;
                default:
                    headers.Join(field.NameText, field.ValueText);
                    break;
            }
        }

        // HTTP/2 may split the cookie header into several fields (RFC 9113, section 8.2.3).
        if (cookies is not null)
        {
            headers.Join("cookie", string.Join("; ", cookies));
        }

        if ((authority?.HostText ?? host?.ValueText) is { } name)
        {
            headers.Join("host", name);
        }

        return headers;
    }

    // An escaped slash is part of a path segment, not a separator.
    private static string DecodedPath(string path)
        => path.Contains('%', StringComparison.Ordinal)
            ? Uri.UnescapeDataString(path.Replace("%2F", "%252F", StringComparison.Ordinal).Replace("%2f", "%252f", StringComparison.Ordinal))
            : path;
}
