using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization.Metadata;

namespace ActorEtcd.Host.Api.Json;

/// <summary>Refuses JSON in which extension data takes a declared property under another spelling.</summary>
/// <remarks>
/// Such JSON survives a round trip, but an update would start from the property's default and store both spellings.
/// The serializer runs the check, so it also reaches the objects that <see cref="BoundObject"/> cannot see.
/// </remarks>
internal static class MisspelledProperties
{
    private static readonly ConditionalWeakTable<JsonSerializerOptions, JsonSerializerOptions> Checking = [];

    /// <returns>An instance that was read from the JSON.</returns>
    /// <exception cref="JsonException">A property has another spelling.</exception>
    public static T? Refuse<T>(ReadOnlySpan<byte> json, JsonTypeInfo<T> type)
    {
        var checking = Checking.GetOrAdd(type.Options, static options => new(options)
        {
            TypeInfoResolver = options.TypeInfoResolver!.WithAddedModifier(AddCheck),
        });
        return JsonSerializer.Deserialize(json, JsonDefaults.TypeOf<T>(checking));
    }

    private static void AddCheck(JsonTypeInfo type)
    {
        if (type.Properties.FirstOrDefault(static one => one.IsExtensionData)?.Get is not { } extensionDataOf)
        {
            return;
        }

        type.OnDeserialized += instance =>
        {
            if (NamesIn(extensionDataOf(instance)).FirstOrDefault(one => BoundObject.Declares(type, one)) is { } name)
            {
                throw new JsonException(
                    $"{type.Type.Name} reads the stored '{name}' as extension data, and not into its member of that "
                    + "name, so an update would ignore the stored value. Pass the options that it was written with, "
                    + "or correct its spelling with UpdateAsync<JsonObject>.");
            }
        };
    }

    private static ICollection<string> NamesIn(object? extensionData) => extensionData switch
    {
        IDictionary<string, JsonElement> elements => elements.Keys,
        IDictionary<string, JsonNode?> nodes => nodes.Keys,
        IDictionary<string, object?> objects => objects.Keys,
        _ => [],
    };
}
