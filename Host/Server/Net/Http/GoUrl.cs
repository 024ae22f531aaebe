using System.Globalization;
using System.Net;
using System.Text;

namespace ActorEtcd.Host.Server.Net.Http;

/// <summary>URL handling of Go's <c>net/url</c> and <c>net/http</c>, where it differs from .NET's.</summary>
internal static class GoUrl
{
    private const string PathPunctuation = "-_.~$&+,/:;=@";

    /// <summary>Go's error message for an invalid escape, or null.</summary>
    public static string? FaultOf(string escaped)
    {
        for (int i = escaped.IndexOf('%', StringComparison.Ordinal); i >= 0; i = escaped.IndexOf('%', i + 1))
        {
            if (i + 2 >= escaped.Length || !char.IsAsciiHexDigit(escaped[i + 1]) || !char.IsAsciiHexDigit(escaped[i + 2]))
            {
                return $"invalid URL escape \"{escaped.AsSpan(i, Math.Min(3, escaped.Length - i))}\"";
            }
        }

        return null;
    }

    /// <summary>Go's error message for a URL that is certainly invalid, or null.</summary>
    public static string? FaultOfUrl(string text)
    {
        int scheme = text.IndexOf("://", StringComparison.Ordinal);
        int colon = text.IndexOf(':', StringComparison.Ordinal);
        if (scheme < 0 && colon > 0 && !char.IsAsciiLetter(text[0]) && text.IndexOf('/', StringComparison.Ordinal) is var slash && (slash < 0 || colon < slash))
        {
            return $"parse \"{text}\": first path segment in URL cannot contain colon";
        }

        if (scheme < 0)
        {
            return null;
        }

        string rest = text[(scheme + 3)..];
        int end = rest.IndexOfAny(['/', '?', '#']);
        string host = end < 0 ? rest : rest[..end];
        int wrong = host.IndexOfAny([' ', '"', '<', '>', '\\', '^', '`', '{', '|', '}']);
        return wrong < 0 ? null : $"parse \"{text}\": invalid character \"{host[wrong]}\" in host name";
    }

    /// <summary>Decodes escapes and leaves invalid ones as they are.</summary>
    public static string Unescape(string escaped, bool plusIsBlank)
    {
        if (!escaped.AsSpan().ContainsAny('%', '+'))
        {
            return escaped;
        }

        string form = plusIsBlank ? escaped : escaped.Replace("+", "%2B", StringComparison.Ordinal);
        byte[] bytes = Encoding.UTF8.GetBytes(form);
        return Encoding.UTF8.GetString(WebUtility.UrlDecodeToBytes(bytes, 0, bytes.Length));
    }

    /// <summary>A path with escapes.</summary>
    public static string EscapePath(string path) => Escape(path, PathPunctuation);

    /// <summary>A raw query with escapes for what is invalid in a URL, and so could end a header or a link.</summary>
    public static string EscapeQuery(string query) => Escape(query, PathPunctuation + "%?!*()[]");

    private static string Escape(string text, string punctuation)
    {
        var escaped = new StringBuilder();
        foreach (byte b in Encoding.UTF8.GetBytes(text))
        {
            if (char.IsAsciiLetterOrDigit((char)b) || punctuation.Contains((char)b, StringComparison.Ordinal))
            {
                escaped.Append((char)b);
            }
            else
            {
                escaped.Append(CultureInfo.InvariantCulture, $"%{b:X2}");
            }
        }

        return escaped.ToString();
    }

    /// <summary>
    /// The path without empty, "." and ".." segments, to which Go's ServeMux redirects; with its slash at the end.
    /// </summary>
    public static string CleanPath(string path)
    {
        string clean = ActorEtcd.Messages.V2Path.Clean(path);
        return path.EndsWith('/') && clean != "/" ? clean + "/" : clean;
    }
}
