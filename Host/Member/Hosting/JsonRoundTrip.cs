using System.Text.Json;
using System.Text.Json.Nodes;

namespace ActorEtcd.Host.Member.Hosting;

/// <summary>Finds what a type loses between reading and writing, whatever the cause.</summary>
internal static class JsonRoundTrip
{
    /// <exception cref="JsonException">An update that changes nothing would still change a stored value.</exception>
    public static void RequireLossless(JsonNode? stored, Func<JsonNode?, JsonNode?> readAndWrite)
    {
        // A set's order may differ between processes. A stack's order flips at every trip.
        var once = readAndWrite(stored);
        if (!Keeps(stored, once) || !JsonNode.DeepEquals(once, readAndWrite(once)))
        {
            throw new JsonException(
                "The type does not read back the stored JSON, so an update would lose data. Give each property a "
                + "public setter, or [JsonIgnore] if it is computed. To accept the change, use PutJsonAsync once.");
        }
    }

    // The type may have gained properties, leave out nulls, and spell times in its own way.
    private static bool Keeps(JsonNode? stored, JsonNode? written) => (stored, written) switch
    {
        (JsonObject before, JsonObject after) => before.All(property => Keeps(property.Value, after[property.Key])),
        (JsonArray before, JsonArray after) => before.Count == after.Count
            && (before.Zip(after, Keeps).All(static isKept => isKept) || Sorted(before).SequenceEqual(Sorted(after))),
        _ => JsonNode.DeepEquals(stored, written) || (TimeOf(stored) is { } time && time == TimeOf(written)),
    };

    private static DateTimeOffset? TimeOf(JsonNode? node)
        => node is JsonValue value && value.TryGetValue(out DateTimeOffset time) ? time : null;

    private static IOrderedEnumerable<string?> Sorted(JsonArray items)
        => items.Select(static item => item?.ToJsonString()).Order(StringComparer.Ordinal);
}
