using System.Text.Json.Nodes;
using Google.Protobuf.Reflection;

namespace ActorEtcd.Host.Server.Api.Gateway;

/// <summary>Collects the Swagger definitions of all transitively referenced messages and enums.</summary>
internal sealed class SwaggerSchemas
{
    private const string Any = "protobufAny";

    // Alphabetical, as in etcd's documents.
    private readonly SortedDictionary<string, JsonNode?> _referred = new(StringComparer.Ordinal);

    /// <summary>The last two parts of the full name: <c>etcdserverpbRangeRequest</c>, <c>RangeRequestSortOrder</c>.</summary>
    public static string NameOf(IDescriptor type) => string.Concat(type.FullName.Split('.').TakeLast(2));

    public JsonObject Reference(IDescriptor type)
    {
        // The name is taken first, because a transaction refers to itself.
        var name = NameOf(type);
        if (_referred.TryAdd(name, null))
        {
            _referred[name] = type is MessageDescriptor message
                ? ObjectOf(message.Fields.InDeclarationOrder().Select(field => (field.Name, FieldOf(field))))
                : EnumOf((EnumDescriptor)type);
        }

        return Reference(name);
    }

    public static JsonObject Reference(string name) => new() { ["$ref"] = $"#/definitions/{name}" };

    /// <summary>All collected definitions. Call it once, after the last reference.</summary>
    public JsonObject Definitions(SwaggerErrors errors)
    {
        var definitions = new JsonObject(_referred);
        foreach (var schema in errors.Schemas)
        {
            definitions[schema.Name] = ObjectOf(schema.Fields.Select(static field =>
                (field.Name, field.Type == "array" ? ArrayOf(Reference(Any)) : Scalar(field.Type, field.Format))));
        }

        var any = definitions[Any] = ObjectOf([("@type", Scalar("string"))]);
        any["additionalProperties"] = new JsonObject();
        return definitions;
    }

    private JsonObject FieldOf(FieldDescriptor field) => field.IsRepeated ? ArrayOf(TypeOf(field)) : TypeOf(field);

    private JsonObject TypeOf(FieldDescriptor field) => field.FieldType switch
    {
        FieldType.Message => Reference(field.MessageType),
        FieldType.Enum => Reference(field.EnumType),
        FieldType.Bytes => Scalar("string", "byte"),
        FieldType.String => Scalar("string"),
        FieldType.Bool => Scalar("boolean"),
        FieldType.Int64 => Scalar("string", "int64"),
        FieldType.UInt64 => Scalar("string", "uint64"),
        FieldType.Int32 => Scalar("integer", "int32"),
        FieldType.UInt32 => Scalar("integer", "int64"),
        _ => throw new InvalidOperationException($"{field.FullName} has unsupported type {field.FieldType}."),
    };

    private static JsonObject ObjectOf(IEnumerable<(string Name, JsonObject Schema)> fields)
    {
        var schema = new JsonObject { ["type"] = "object" };
        foreach (var field in fields)
        {
            var properties = schema["properties"] ??= new JsonObject();
            properties[field.Name] = field.Schema;
        }

        return schema;
    }

    private static JsonObject EnumOf(EnumDescriptor type) => new()
    {
        ["type"] = "string",
        ["enum"] = new JsonArray([.. type.Values.Select(static value => value.Name)]),
        ["default"] = type.Values[0].Name,
    };

    private static JsonObject ArrayOf(JsonObject items) => new() { ["type"] = "array", ["items"] = items };

    private static JsonObject Scalar(string type, string? format = null)
        => format is null ? new() { ["type"] = type } : new() { ["type"] = type, ["format"] = format };
}
