using System.Buffers;
using System.Text.Json;
using System.Text.Json.Nodes;
using Google.Protobuf.Reflection;

namespace ActorEtcd.Host.Server.Api.Gateway;

/// <summary>
/// Writes the Swagger 2.0 description of gateway paths from the descriptors of their methods, with the names of etcd's
/// own documents.
/// </summary>
internal sealed class SwaggerDocument(SwaggerErrors errors)
{
    private readonly SwaggerSchemas _schemas = new();

    /// <param name="title">The document title. etcd uses the path of the .proto file.</param>
    /// <param name="services">The services to describe; those without a path are left out.</param>
    public static ReadOnlyMemory<byte> Write(string title, IReadOnlyList<ServiceDescriptor> services, SwaggerErrors errors)
    {
        var buffer = new ArrayBufferWriter<byte>(64 * 1024);
        using var json = new Utf8JsonWriter(buffer, new JsonWriterOptions { Indented = true });
        new SwaggerDocument(errors).Root(title, services).WriteTo(json);
        json.Flush();
        return buffer.WrittenMemory;
    }

    private JsonObject Root(string title, IReadOnlyList<ServiceDescriptor> services) => new()
    {
        ["swagger"] = "2.0",
        ["info"] = new JsonObject { ["title"] = title, ["version"] = "version not set" },
        ["tags"] = new JsonArray([.. services.Select(static service => new JsonObject { ["name"] = service.Name })]),
        ["consumes"] = new JsonArray(JsonGateway.JsonType),
        ["produces"] = new JsonArray(JsonGateway.JsonType),
        ["paths"] = Paths(services),
        ["definitions"] = _schemas.Definitions(errors),
        ["securityDefinitions"] = new JsonObject
        {
            ["ApiKey"] = new JsonObject { ["type"] = "apiKey", ["name"] = "Authorization", ["in"] = "header" },
        },
        ["security"] = new JsonArray(new JsonObject { ["ApiKey"] = new JsonArray() }),
    };

    private JsonObject Paths(IReadOnlyList<ServiceDescriptor> services)
    {
        var bindings = new Dictionary<MethodDescriptor, int>();
        var paths = new JsonObject();
        foreach (var (path, method) in GatewayRoutes.InOrder.Where(row => services.Contains(row.Method.Service)))
        {
            var binding = bindings[method] = bindings.GetValueOrDefault(method) + 1;
            paths[JsonGateway.Prefix + path] = new JsonObject { ["post"] = Operation(method, binding) };
        }

        return paths;
    }

    private JsonObject Operation(MethodDescriptor method, int binding) => new()
    {
        ["operationId"] = $"{method.Service.Name}_{method.Name}{(binding == 1 ? string.Empty : binding)}",
        ["responses"] = new JsonObject
        {
            ["200"] = method.IsServerStreaming
                ? Response("A successful response.(streaming responses)", StreamOf(method.OutputType))
                : Response("A successful response.", _schemas.Reference(method.OutputType)),
            ["default"] = Response("An unexpected error response.", SwaggerSchemas.Reference(errors.Unary)),
        },
        ["parameters"] = new JsonArray(Body(method)),
        ["tags"] = new JsonArray(method.Service.Name),
    };

    private static JsonObject Response(string description, JsonObject schema)
        => new() { ["description"] = description, ["schema"] = schema };

    private JsonObject Body(MethodDescriptor method)
    {
        var body = new JsonObject { ["name"] = "body" };
        if (method.IsClientStreaming)
        {
            body["description"] = " (streaming inputs)";
        }

        body["in"] = "body";
        body["required"] = true;
        body["schema"] = _schemas.Reference(method.InputType);
        return body;
    }

    private JsonObject StreamOf(MessageDescriptor result) => new()
    {
        ["type"] = "object",
        ["properties"] = new JsonObject
        {
            ["result"] = _schemas.Reference(result),
            ["error"] = SwaggerSchemas.Reference(errors.Stream),
        },
        ["title"] = $"Stream result of {SwaggerSchemas.NameOf(result)}",
    };
}
