using System.Diagnostics.CodeAnalysis;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using ActorEtcd.Client;

namespace ActorEtcd.Host.Api.Json;

/// <summary>How JSON values are read and written unless their caller says otherwise.</summary>
internal static class JsonDefaults
{
    // With its own defaults, the serializer writes a tuple as {} and reads names in camel case as missing.
    public static readonly JsonSerializerOptions Lenient = new()
    {
        IncludeFields = true,
        PropertyNameCaseInsensitive = true,
    };

    // An update writes the whole value, so it would rename what it has read under another spelling.
    public static readonly JsonSerializerOptions Exact = new() { IncludeFields = true };

    public static readonly JsonDocumentOptions AnySyntax
        = new() { AllowTrailingCommas = true, CommentHandling = JsonCommentHandling.Skip };

    // A value that was put from a file may begin with a byte order mark.
    public static ReadOnlySpan<byte> JsonOf(EtcdEntry entry)
        => entry.Value.Span is [0xEF, 0xBB, 0xBF, .. var rest] ? rest : entry.Value.Span;

    /// <exception cref="JsonException">The value is not JSON of this type. The message names the key.</exception>
    public static T? Read<T>(EtcdEntry entry, JsonTypeInfo<T> type)
    {
        try
        {
            return JsonSerializer.Deserialize(JsonOf(entry), type);
        }
        catch (JsonException invalid)
        {
            throw Naming(entry.Key, invalid);
        }
    }

    public static JsonException Naming(Bytes key, Exception failure)
    {
        var json = failure as JsonException;
        var message = $"The key {key.Quoted()}: {failure.Message}";
        return new(message, json?.Path, json?.LineNumber, json?.BytePositionInLine, failure);
    }

    // The serializer would store the task's status and id.
    public static byte[] Write<T>(T value, JsonTypeInfo<T> type) => value is Task
        ? throw new InvalidOperationException(
            "the value is a Task; await it first, and give an update a function that is not async")
        : JsonSerializer.SerializeToUtf8Bytes(value, type);

    public static byte[] Write<T>(T value, JsonSerializerOptions? options) => Write(value, TypeOf<T>(options ?? Exact));

    [UnconditionalSuppressMessage("Trimming", "IL2026", Justification = "Guarded by the feature switch.")]
    [UnconditionalSuppressMessage("AOT", "IL3050", Justification = "Guarded by the feature switch.")]
    public static JsonTypeInfo<T> TypeOf<T>(JsonSerializerOptions options)
    {
        try
        {
            options.MakeReadOnly(populateMissingResolver: true);
        }
        catch (InvalidOperationException) when (!JsonSerializer.IsReflectionEnabledByDefault)
        {
            throw new NotSupportedException(
                "GetJsonAsync, PutJsonAsync and UpdateAsync cannot use reflection in a trimmed application; pass the "
                + $"Options of a JsonSerializerContext that has {typeof(T).Name}");
        }

        return options.GetTypeInfo<T>();
    }
}
