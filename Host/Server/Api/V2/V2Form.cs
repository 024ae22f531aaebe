using System.Globalization;
using System.Text;
using ActorEtcd.Host.Server.Net.Http;
using ActorEtcd.V2;
using Microsoft.AspNetCore.Http;
using Microsoft.Net.Http.Headers;

namespace ActorEtcd.Host.Server.Api.V2;

/// <summary>
/// Request parameters, parsed like Go's <c>Request.ParseForm</c>: the body takes precedence over the query, and the first of duplicate
/// names wins.
/// </summary>
internal sealed class V2Form
{
    public const long BodyBytesMax = 10 * 1024 * 1024;
    private const string FormType = "application/x-www-form-urlencoded";

    private readonly Dictionary<string, string> _values = new(StringComparer.Ordinal);

    private V2Form()
    {
    }

    /// <exception cref="V2RequestException">The form is malformed or too large.</exception>
    public static async ValueTask<V2Form> ReadAsync(HttpCall call)
    {
        var form = new V2Form();
        string? fault = null;
        bool hasBody = call.Method is "POST" or "PUT" or "PATCH";
        if (hasBody && FaultOfType(call.RequestHeaders.ContentType.ToString()) is { } wrongType)
        {
            fault = wrongType;
        }
        else if (hasBody && IsForm(call))
        {
            byte[]? body = await call.ReadBodyAsync(BodyBytesMax);
            fault = body is null ? "http: POST too large" : form.Add(Encoding.UTF8.GetString(body));
        }

        fault ??= form.Add(call.RawQuery);
        return fault is null ? form : throw new V2RequestException(V2ErrorCode.InvalidForm, fault);
    }

    public bool Has(string name) => _values.ContainsKey(name);

    /// <summary>Returns a parameter, or an empty string if it is missing.</summary>
    public string Text(string name) => _values.GetValueOrDefault(name, string.Empty);

    /// <summary>Parses an unsigned integer parameter; a missing parameter is 0.</summary>
    /// <returns>False if the value is not a valid number.</returns>
    public bool TryNumber(string name, out ulong number)
    {
        number = 0;
        return !_values.TryGetValue(name, out string? text)
            || ulong.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out number);
    }

    /// <summary>Parses a boolean parameter like Go's <c>ParseBool</c>; returns null if it is missing.</summary>
    /// <exception cref="V2RequestException">The value is not a boolean.</exception>
    public bool? Switch(string name, bool quotesName = true)
    {
        if (!_values.TryGetValue(name, out string? text))
        {
            return null;
        }

        return text switch
        {
            "1" or "t" or "T" or "true" or "TRUE" or "True" => true,
            "0" or "f" or "F" or "false" or "FALSE" or "False" => false,
            _ => throw new V2RequestException(V2ErrorCode.InvalidField, $"invalid value for {(quotesName ? $"\"{name}\"" : name)}"),
        };
    }

    // An unrecognized content type is not an error; the body is just not parsed as a form.
    private static string? FaultOfType(string text)
    {
        int semicolon = text.IndexOf(';', StringComparison.Ordinal);
        if (semicolon < 0)
        {
            return null;
        }

        return text.AsSpan(0, semicolon).IsWhiteSpace()
            ? "mime: no media type"
            : !text.AsSpan(semicolon + 1).IsWhiteSpace() && !MediaTypeHeaderValue.TryParse(text, out _)
                ? "mime: invalid media parameter"
                : text.Contains(";;", StringComparison.Ordinal) ? "mime: invalid media parameter" : null;
    }

    private static bool IsForm(HttpCall call)
        => MediaTypeHeaderValue.TryParse(call.RequestHeaders.ContentType.ToString(), out MediaTypeHeaderValue? type)
            && type.MediaType.Equals(FormType, StringComparison.OrdinalIgnoreCase);

    // Like Go, continues after a malformed pair but still returns the error.
    private string? Add(string encoded)
    {
        string? fault = null;
        foreach (string pair in encoded.Split('&', StringSplitOptions.RemoveEmptyEntries))
        {
            if (pair.Contains(';', StringComparison.Ordinal))
            {
                fault = "invalid semicolon separator in query";
                continue;
            }

            int equals = pair.IndexOf('=', StringComparison.Ordinal);
            string name = equals < 0 ? pair : pair[..equals];
            string value = equals < 0 ? string.Empty : pair[(equals + 1)..];
            if ((GoUrl.FaultOf(name) ?? GoUrl.FaultOf(value)) is { } wrong)
            {
                fault ??= wrong;
                continue;
            }

            _values.TryAdd(GoUrl.Unescape(name, plusIsBlank: true), GoUrl.Unescape(value, plusIsBlank: true));
        }

        return fault;
    }
}
