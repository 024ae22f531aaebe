using System.Text;
using System.Text.Json;
using ActorEtcd.Host.Client.Grpc;
using ActorEtcd.Host.Server.Api.Gateway;
using Google.Protobuf;

namespace ActorEtcd.Specs.Processes.Host.Server.Api.Gateway;

/// <summary>Sends requests to a server in any of the valid JSON encodings.</summary>
internal sealed class GatewayClient(string url) : IDisposable
{
    private static readonly TimeSpan WaitTimeout = TimeSpan.FromSeconds(60);
    private static readonly JsonParser Parser = new(JsonParser.Settings.Default.WithIgnoreUnknownFields(false));

    private static readonly JsonFormatter[] Spellings =
    [
        new(JsonFormatter.Settings.Default),
        new(JsonFormatter.Settings.Default.WithPreserveProtoFieldNames(true)),
        new(JsonFormatter.Settings.Default.WithPreserveProtoFieldNames(true).WithFormatEnumsAsIntegers(true).WithFormatDefaultValues(true)),
    ];

    private readonly HttpClient _http = new() { Timeout = WaitTimeout };

    /// <summary>Returns the parsed response, or null and the error as a gRPC client would report it.</summary>
    /// <param name="spelling">Chooses the spelling of the request.</param>
    public async Task<(int HttpStatus, IMessage? Response, string Error)> SendAsync(IMessage request, int spelling)
    {
        (string path, var method) = GatewayRoutes.InOrder.First(row => row.Method.InputType == request.Descriptor);
        using var content = new StringContent(Spellings[spelling % Spellings.Length].Format(request));
        using HttpResponseMessage reply = await _http.PostAsync($"{url}/v3/{path}", content);
        byte[] body = await reply.Content.ReadAsByteArrayAsync();
        if (!reply.IsSuccessStatusCode)
        {
            using var error = JsonDocument.Parse(body);
            var code = (StatusCode)error.RootElement.GetProperty("code").GetInt32();
            return ((int)reply.StatusCode, null, $"{code}: {error.RootElement.GetProperty("message").GetString()}");
        }

        string text = Encoding.UTF8.GetString(body);
        IMessage response = Parser.Parse(text, method.OutputType);
        RequireForm(text, response);
        return ((int)reply.StatusCode, response, string.Empty);
    }

    public void Dispose() => _http.Dispose();

    // Asserts the exact JSON encoding: key order, numbers, base64 and no whitespace.
    private static void RequireForm(string text, IMessage response)
    {
        string expected = Encoding.UTF8.GetString(GatewayJson.Body(response).Span);
        if (text != expected)
        {
            throw new InvalidOperationException($"written as {text}\ninstead of {expected}");
        }
    }
}
