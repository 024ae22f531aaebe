using System.Text.Json;
using ActorEtcd.Host.Client.Grpc;
using ActorEtcd.Host.Server.Api.Gateway;
using ActorEtcd.Host.Server.Net.Http;
using ActorEtcd.Wire;
using Google.Protobuf;
using Microsoft.AspNetCore.Http;

namespace ActorEtcd.Host.Server.Dashboard;

/// <summary>Reads requests and writes responses for the dashboard's <c>api/</c> endpoints, in the JSON gateway's format.</summary>
internal static class JsonReply
{
    private const int BodyBytesMax = 4 * 1024 * 1024;
    internal static readonly GatewayErrors Errors = new(new Version(3, 6));

    public static ValueTask RespondAsync(HttpCall http, Action<Utf8JsonWriter> write) => http.RespondAsync(
        StatusCodes.Status200OK, JsonGateway.JsonType, JsonObjects.Encode(write, GatewayJson.Options));

    public static ValueTask ErrorAsync(HttpCall http, GrpcStatus status)
        => http.RespondAsync(Errors.HttpStatusOf(status.Code), JsonGateway.JsonType, Errors.Body(status));

    public static void WriteMessage(this Utf8JsonWriter json, string name, IMessage message)
    {
        json.WritePropertyName(name);
        ProtoJsonWriter.Write(json, message);
    }

    /// <exception cref="GrpcStatusException">The body is not a JSON object or is too large.</exception>
    public static async ValueTask<JsonElement> ReadAsync(HttpCall http)
    {
        try
        {
            if (await http.ReadBodyAsync(BodyBytesMax) is not { } body)
            {
                throw new GrpcStatusException(StatusCode.ResourceExhausted, "the request body is too large");
            }

            using var document = JsonDocument.Parse(body.Length == 0 ? "{}"u8.ToArray() : body);
            return document.RootElement.ValueKind == JsonValueKind.Object ? document.RootElement.Clone() : throw new JsonException("expected an object");
        }
        catch (JsonException fault)
        {
            throw new GrpcStatusException(StatusCode.InvalidArgument, $"invalid JSON request: {fault.Message}");
        }
    }

    public static ByteString BytesOf(JsonElement request, string name)
        => request.TryGetProperty(name, out var value) && value.ValueKind == JsonValueKind.String && value.TryGetBytesFromBase64(out var bytes)
            ? ByteString.CopyFrom(bytes)
            : ByteString.Empty;

    public static string TextOf(JsonElement request, string name)
        => request.TryGetProperty(name, out var value) && value.ValueKind == JsonValueKind.String ? value.GetString()! : string.Empty;

    public static int NumberOf(JsonElement request, string name, int otherwise)
        => request.TryGetProperty(name, out var value) && value.ValueKind == JsonValueKind.Number && value.TryGetInt32(out var number) ? number : otherwise;
}
