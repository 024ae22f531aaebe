using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization.Metadata;

namespace ActorEtcd.Host.Member.Hosting;

/// <summary>Updates JSON through a type, without losing what the type does not read and write back.</summary>
internal static class JsonRoundTrip
{
    /// <exception cref="JsonException">An update that changes nothing would still change a stored value.</exception>
    public static (T Value, Bytes Json) Update<T>(ReadOnlySpan<byte> json, Func<T?, T> update, JsonTypeInfo<T> type)
    {
        var stored = Parse(json);

        // From the instance that the update gets, because a default such as a new Guid differs at each read.
        var old = JsonSerializer.Deserialize(json, type);
        var known = Parse(JsonSerializer.SerializeToUtf8Bytes(old!, type));

        // A set's order may differ between processes. A stack's order flips at every trip.
        Require(Keeps(stored, known, type) && JsonNode.DeepEquals(known, ReadAndWrite(known)));

        // Writing that instance may have filled its caches, so a fresh one is better where no id has to match.
        var value = update(UnknownProperties.HasAny(stored, known) ? old : JsonSerializer.Deserialize(json, type));
        var written = JsonSerializer.SerializeToUtf8Bytes(value, type);
        var (updated, merged) = (Parse(written), Parse(written));
        UnknownProperties.Copy(stored, known, merged);
        if (JsonNode.DeepEquals(updated, merged))
        {
            return (value, written);
        }

        // A property that the type reads but never writes, such as a former name, could undo the update.
        var readBack = ReadAndWrite(merged);
        if (JsonNode.DeepEquals(readBack, updated) || JsonNode.DeepEquals(readBack, ReadAndWrite(updated)))
        {
            return (value, merged!.ToJsonString(type.Options));
        }

        Require(!UnknownProperties.HasAny(stored, known));
        return (value, written);

        JsonNode? ReadAndWrite(JsonNode? node)
            => Parse(JsonSerializer.SerializeToUtf8Bytes(node.Deserialize(type)!, type));
    }

    public static bool HaveSameItems(JsonArray left, JsonArray right) => Sorted(left).SequenceEqual(Sorted(right));

    private static JsonNode? Parse(ReadOnlySpan<byte> json)
        => JsonNode.Parse(json, documentOptions: JsonDefaults.AnySyntax with { AllowDuplicateProperties = false });

    public static void Require(bool isLossless)
    {
        if (!isLossless)
        {
            throw new JsonException(
                "The type does not read back the stored JSON, so an update would lose data. Give each property the "
                + "stored letter case and a public setter, or [JsonIgnore] if it is computed. To accept the change, "
                + "use PutJsonAsync once.");
        }
    }

    // The type may have gained or lack properties, leave out nulls, and spell times in its own way.
    private static bool Keeps(JsonNode? stored, JsonNode? written, JsonTypeInfo? type) => (stored, written) switch
    {
        (JsonObject before, JsonObject after) => before.All(property => IsUnknown(property.Key, after, type)
            || Keeps(property.Value, after[property.Key], TypeOfChild(type, property.Key))),
        (JsonArray before, JsonArray after) => before.Count == after.Count
            && (before.Zip(after).All(item => Keeps(item.First, item.Second, TypeOfChild(type, name: null)))
                || HaveSameItems(before, after)),
        _ => JsonNode.DeepEquals(stored, written) || (TimeOf(stored) is { } time && time == TimeOf(written)),
    };

    private static bool IsUnknown(string name, JsonObject written, JsonTypeInfo? type) => !written.ContainsKey(name)
        && type?.Kind != JsonTypeInfoKind.Dictionary
        && !written.Any(property => property.Key.Equals(name, StringComparison.OrdinalIgnoreCase));

    private static JsonTypeInfo? TypeOfChild(JsonTypeInfo? parent, string? name)
    {
        var child = parent?.ElementType ?? parent?.Properties.FirstOrDefault(one => one.Name == name)?.PropertyType;
        return child is not null && parent!.Options.TryGetTypeInfo(child, out var type) ? type : null;
    }

    private static DateTimeOffset? TimeOf(JsonNode? node)
        => node is JsonValue value && value.TryGetValue(out DateTimeOffset time) ? time : null;

    private static IOrderedEnumerable<string?> Sorted(JsonArray items)
        => items.Select(static item => item?.ToJsonString()).Order(StringComparer.Ordinal);
}
