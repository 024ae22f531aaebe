using System.Globalization;
using System.Text.Json;
using ActorEtcd.Host.Client.Text;
using ActorEtcd.Host.Tools.Output;

namespace ActorEtcd.Host.Tools.Ctl.V2;

/// <summary>Builds and sends <c>/v2/keys</c> requests.</summary>
internal static class V2Keys
{
    public static Task<V2KeysResponse> GetAsync(V2Context context, V2Client client, string key, bool isRecursive)
    {
        string query = $"?quorum={Bool(context.Flags.Switch("quorum"))}&recursive={Bool(isRecursive)}&sorted={Bool(context.Flags.Switch("sort"))}";
        return SendAsync(client, HttpMethod.Get, PathOf(key) + query, body: null);
    }

    /// <summary>Sets a key, or creates a directory if the value is null.</summary>
    public static Task<V2KeysResponse> SetAsync(
        V2Context context, V2Client client, string key, string? value, bool? mustExist = null, string previous = "", long index = 0)
    {
        var query = new List<string>();
        Add(query, "dir", value == null ? "true" : "");
        Add(query, "prevExist", mustExist is { } exists ? Bool(exists) : "");
        Add(query, "prevIndex", index != 0 ? CtlRows.Number(index) : "");
        Add(query, "prevValue", previous);
        return SendAsync(client, HttpMethod.Put, PathOf(key) + Query(query), Form(context, value));
    }

    public static Task<V2KeysResponse> CreateInOrderAsync(V2Context context, V2Client client, string directory, string value)
        => SendAsync(client, HttpMethod.Post, PathOf(directory), Form(context, value));

    public static Task<V2KeysResponse> DeleteAsync(
        V2Client client, string key, bool isDirectory, bool isRecursive = false, string previous = "", long index = 0)
    {
        var query = new List<string>();
        Add(query, "dir", isDirectory ? "true" : "");
        Add(query, "prevIndex", index != 0 ? CtlRows.Number(index) : "");
        Add(query, "prevValue", previous);
        Add(query, "recursive", isRecursive ? "true" : "");
        return SendAsync(client, HttpMethod.Delete, PathOf(key) + Query(query), body: null);
    }

    /// <summary>Waits for the first event at or after an index; 0 means the next event.</summary>
    public static async Task<V2KeysResponse> WaitAsync(V2Context context, V2Client client, string key, bool isRecursive, long index)
    {
        string after = index > 0 ? $"&waitIndex={index}" : "";
        string path = $"{PathOf(key)}?recursive={Bool(isRecursive)}&wait=true{after}";
        while (true)
        {
            var response = await client.SendAsync(HttpMethod.Get, path, wait: context.Console.Interrupted).ConfigureAwait(false);

            // An empty body means that the server closed the watch without an event; retry.
            if (response.Body.Length > 0)
            {
                return EventOf(response);
            }
        }
    }

    private static async Task<V2KeysResponse> SendAsync(V2Client client, HttpMethod method, string path, string? body)
        => EventOf(await client.SendAsync(method, path, body).ConfigureAwait(false));

    private static V2KeysResponse EventOf(V2Response response)
    {
        try
        {
            return response.IsSuccess ? V2KeysResponse.Of(response) : throw Refusal(response.Body);
        }
        catch (Exception failure) when (failure is JsonException or KeyNotFoundException)
        {
            throw V2Exception.Error(V2Exit.ServerError, "client: response is invalid json. The endpoint is probably not valid etcd cluster endpoint.");
        }
    }

    private static V2Exception Refusal(string body)
    {
        using var document = JsonDocument.Parse(body);
        var json = document.RootElement;
        long code = V2JsonFields.Number(json, "errorCode");
        string message = V2JsonFields.Text(json, "message");
        string cause = V2JsonFields.Text(json, "cause");
        long index = V2JsonFields.Number(json, "index");
        return V2Exception.Error(V2Exit.ServerError, $"{code}: {message} ({cause}) [{index}]");
    }

    private static string Form(V2Context context, string? value)
    {
        var form = new List<string>();
        long ttl = context.Flags.Number("ttl");
        if (ttl > 0)
        {
            form.Add(string.Create(CultureInfo.InvariantCulture, $"ttl={ttl}"));
        }

        if (value != null)
        {
            form.Add("value=" + Escaped(value));
        }

        return string.Join('&', form);
    }

    private static string PathOf(string key)
    {
        string[] names = Messages.V2Path.Clean(key).Split('/', StringSplitOptions.RemoveEmptyEntries);
        return "/v2/keys" + string.Concat(names.Select(static name => "/" + Escaped(name)));
    }

    // Uri.EscapeDataString would replace bytes that are not UTF-8.
    private static string Escaped(string text) => string.Concat(
        LosslessUtf8.Encode(text).Select(static part => part < 0x80 ? Uri.EscapeDataString(((char)part).ToString()) : $"%{part:X2}"));

    private static string Bool(bool value) => CtlRows.Bool(value);

    private static void Add(List<string> query, string name, string value)
    {
        if (value.Length > 0)
        {
            query.Add($"{name}={Escaped(value)}");
        }
    }

    private static string Query(List<string> query) => query.Count == 0 ? "" : "?" + string.Join('&', query);
}
