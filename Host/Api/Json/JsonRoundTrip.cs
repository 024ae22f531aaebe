using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization.Metadata;
using System.Text.RegularExpressions;

namespace ActorEtcd.Host.Api.Json;

/// <summary>Updates JSON through a type, without losing what the type does not read and write back.</summary>
internal sealed partial class JsonRoundTrip(List<BoundObject> objects)
{
    private static readonly JsonDocumentOptions Unambiguous
        = JsonDefaults.AnySyntax with { AllowDuplicateProperties = false };

    private readonly Dictionary<JsonObject, BoundObject> _objects = objects.ToDictionary(static one => one.Json);
    private readonly Dictionary<JsonNode, string> _storedTimes = [];

    /// <param name="skipsNull">Whether a null result is discarded, and so cannot lose anything.</param>
    /// <exception cref="JsonException">The update could lose a stored value.</exception>
    public static (T Value, Bytes Json) Update<T>(
        ReadOnlySpan<byte> json, Func<T?, T> update, JsonTypeInfo<T> type, bool skipsNull = false)
    {
        // Writing an instance may fill its caches, so the function gets another one.
        var trial = MisspelledProperties.Refuse(json, type);
        var old = JsonSerializer.Deserialize(json, type);
        if (!json.SequenceEqual(JsonSerializer.SerializeToUtf8Bytes(trial!, type)))
        {
            return Merge(json, old, update, type, skipsNull);
        }

        // The type writes back every byte, so it has nothing to lose or to carry over.
        var value = update(old);
        if (skipsNull && value is null)
        {
            return (value, Bytes.Empty);
        }

        var written = JsonDefaults.Write(value, type);
        JsonDocument.Parse(written, Unambiguous).Dispose();
        return (value, written);
    }

    private static (T Value, Bytes Json) Merge<T>(
        ReadOnlySpan<byte> json, T? old, Func<T?, T> update, JsonTypeInfo<T> type, bool skipsNull)
    {
        var stored = Parse(json);
        var before = BoundObject.AllIn(stored, old, type);
        var trip = new JsonRoundTrip(before);

        // Writing an instance may fill its caches, so these trips use their own. A stack's order flips at each.
        var known = ReadAndWrite(stored);
        var loss = trip.FirstLoss(stored, known)?.GetPath();
        if (loss is not null || !JsonNode.DeepEquals(known, ReadAndWrite(known)))
        {
            throw new JsonException(
                $"The type does not read back the stored JSON at {loss ?? "$"}, so an update would lose data. Give "
                + "each property the stored spelling and a public setter, or [JsonIgnore] if it is computed. To "
                + "accept the change, use PutJsonAsync once.");
        }

        var value = update(old);
        if (skipsNull && value is null)
        {
            return (value, Bytes.Empty);
        }

        var written = JsonDefaults.Write(value, type);
        var merged = Parse(written);
        var after = BoundObject.AllIn(merged, value, type);
        var hasNewId = before is [{ IsRoot: true }, ..] && DiffersFromIdRead(BoundObject.IdOf(merged));
        merged = trip.WithStoredTimes(merged, known);
        UnknownProperties.Copy(before, after, hasNewId);
        var isAsWritten = JsonNode.DeepEquals(merged, Parse(written));
        return (value, isAsWritten ? written : (Bytes)EscapedPlus().Replace(merged!.ToJsonString(type.Options), "+"));

        // The type may lack the stored id, or generate a missing one at each read. Neither is the function's change.
        bool DiffersFromIdRead(string? id)
            => BoundObject.IdOf(known) is var read && id != read && read == BoundObject.IdOf(ReadAndWrite(stored));

        JsonNode? ReadAndWrite(JsonNode? node)
            => Parse(JsonSerializer.SerializeToUtf8Bytes(node.Deserialize(type)!, type));
    }

    // Unlike the serializer, a node escapes the sign of a time's offset, and Go does not unescape times.
    [GeneratedRegex(@"(?<=\d)\\u002B(?=\d\d:\d\d"")")]
    private static partial Regex EscapedPlus();

    private static JsonNode? Parse(ReadOnlySpan<byte> json) => JsonNode.Parse(json, documentOptions: Unambiguous);

    // The type may have gained or lack properties, leave out nulls, reorder a set, and spell times in its own way.
    private JsonNode? FirstLoss(JsonNode? stored, JsonNode? written)
    {
        switch (stored, written)
        {
            case (JsonObject before, JsonObject after):
                return before
                    .Where(one => after.ContainsKey(one.Key) || !IsUnknown(before, one.Key))
                    .Select(one => FirstLoss(one.Value, after[one.Key])).OfType<JsonNode>().FirstOrDefault();
            case (JsonArray before, JsonArray after) when before.Count == after.Count:
                var loss = before.Zip(after, FirstLoss).OfType<JsonNode>().FirstOrDefault();
                return loss is null || Sorted(before).SequenceEqual(Sorted(after)) ? null : loss;
            case var _ when TimeOf(stored) is { } time && time == TimeOf(written):
                _storedTimes[written!] = stored!.ToString();
                return null;
            default:
                return JsonNode.DeepEquals(stored, written) ? null : stored ?? written;
        }
    }

    private bool IsUnknown(JsonObject owner, string name) => _objects.GetValueOrDefault(owner)?.Lacks(name) == true;

    /// <summary>Gives unchanged times their stored text, since a DateTime has no offset or nanoseconds.</summary>
    private JsonNode? WithStoredTimes(JsonNode? updated, JsonNode? known)
    {
        var spellings = TimesIn(known, "", static _ => { }).Where(time => _storedTimes.ContainsKey(time.Node))
            .ToLookup(static time => time.Key, time => _storedTimes[time.Node]);
        foreach (var times in TimesIn(updated, "", text => updated = text).ToLookup(static time => time.Key))
        {
            var texts = spellings[times.Key].ToList();
            if (texts.Count == times.Count() || texts.Distinct().Count() == 1)
            {
                foreach (var (at, time) in times.Index())
                {
                    time.Set(texts[at % texts.Count]);
                }
            }
        }

        return updated;
    }

    private static IEnumerable<Time> TimesIn(JsonNode? node, string name, Action<string> set) => node switch
    {
        JsonObject all => all.SelectMany(one => TimesIn(one.Value, one.Key, text => all[one.Key] = text)),
        JsonArray all => all.SelectMany((item, at) => TimesIn(item, name, text => all[at] = text)),
        _ => TimeOf(node) is null ? [] : [new Time(node!, (name, node!.ToString()), set)],
    };

    private static DateTimeOffset? TimeOf(JsonNode? node)
        => node is JsonValue value && value.TryGetValue(out DateTimeOffset time) ? time : null;

    private static IOrderedEnumerable<string?> Sorted(JsonArray items)
        => items.Select(static item => item?.ToJsonString()).Order(StringComparer.Ordinal);

    private sealed record Time(JsonNode Node, (string Name, string Text) Key, Action<string> Set);
}
