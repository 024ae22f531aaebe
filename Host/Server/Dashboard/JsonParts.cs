using System.Buffers;
using System.Text.Json;
using ActorEtcd.Host.Client.Grpc;
using ActorEtcd.Host.Server.Api.Gateway;
using ActorEtcd.Host.Server.Net.Http;
using Microsoft.AspNetCore.Http;

namespace ActorEtcd.Host.Server.Dashboard;

/// <summary>Streams a response as newline-delimited JSON, in the JSON gateway's stream format.</summary>
internal sealed class JsonParts(HttpCall http)
{
    /// <summary>Whether the response has started. From then on, a failure can only be reported as an error line.</summary>
    public bool HasBegun { get; private set; }

    public async ValueTask WriteAsync(Action<Utf8JsonWriter> write)
    {
        if (!HasBegun)
        {
            HasBegun = true;
            http.SetStatus(StatusCodes.Status200OK);
            http.ResponseHeaders.ContentType = JsonGateway.JsonType;
        }

        using (var json = new Utf8JsonWriter(http.ResponseBody, GatewayJson.Options))
        {
            json.WriteStartObject();
            json.WriteStartObject("result");
            write(json);
            json.WriteEndObject();
            json.WriteEndObject();
        }

        http.ResponseBody.Write("\n"u8);
        await http.ResponseBody.FlushAsync(http.Aborted);
    }

    public async ValueTask FailAsync(GrpcStatus status) => await http.ResponseBody.WriteAsync(JsonReply.Errors.StreamLine(status), http.Aborted);
}
