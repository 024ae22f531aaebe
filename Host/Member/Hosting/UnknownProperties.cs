using System.Text.Json;
using System.Text.Json.Nodes;

namespace ActorEtcd.Host.Member.Hosting;

/// <summary>Carries the stored properties that a type lacks over to the value that replaces them.</summary>
/// <remarks>
/// Invariant: a stored value that the type has not read is kept under the same names and ids, or the update is refused.
/// JSON does not say which object became which, so its object may change only if no other could be taken for it.
/// </remarks>
internal sealed class UnknownProperties(JsonNode? knownRoot, JsonNode? updatedRoot)
{
    private const string Discriminator = "$type";

    private readonly ILookup<string, JsonObject> _byMark = ObjectsIn(knownRoot).Concat(ObjectsIn(updatedRoot))
        .Where(static one => one.Parent is not null)
        .SelectMany(MarksOf, static (one, mark) => (one, mark))
        .ToLookup(static pair => pair.mark, static pair => pair.one);

    /// <param name="known">The stored value as the type writes it back.</param>
    /// <exception cref="JsonException">It is not certain which object a property belongs to.</exception>
    public static void Copy(JsonNode? stored, JsonNode? known, JsonNode? updated)
        => new UnknownProperties(known, updated).CopyInPlace(stored, known, updated);

    // A null reads like a missing property, so it is no reason to refuse an update.
    public static bool HasAny(JsonNode? stored, JsonNode? known) => (stored, known) switch
    {
        (JsonObject before, JsonObject read) => before.Any(property => read.ContainsKey(property.Key)
            ? HasAny(property.Value, read[property.Key])
            : property.Value is not null),
        (JsonArray before, JsonArray read)
            => before.Zip(read, HasAny).Contains(true) && !JsonRoundTrip.HaveSameItems(before, read),
        _ => false,
    };

    private void CopyInPlace(JsonNode? stored, JsonNode? known, JsonNode? updated)
    {
        switch (stored, known, updated)
        {
            case (JsonObject before, JsonObject read, JsonObject after) when IsSame(before, read, after):
                CopyProperties(before, read, after);
                break;
            case (JsonArray before, JsonArray read, JsonArray after) when HasAny(before, read):
                CopyItems(before, read, after);
                break;
            case var _ when HasAny(stored, known):
                throw new JsonException(
                    $"{stored!.GetPath()} has properties that the type lacks, and the update could lose them. To "
                    + "change such an object, give it a unique Id. To move or remove it, use [JsonExtensionData].");
        }
    }

    private void CopyProperties(JsonObject stored, JsonObject known, JsonObject updated)
    {
        // Metadata, such as a base class's discriminator, is read only if it comes first.
        var leading = stored.TakeWhile(property => !known.ContainsKey(property.Key)).Count();
        var written = updated.Select(static property => property.Key).ToHashSet(StringComparer.OrdinalIgnoreCase);
        foreach (var (at, (name, value)) in stored.Index())
        {
            if (known.ContainsKey(name))
            {
                CopyInPlace(value, known[name], updated[name]);
            }
            else if (!written.Contains(name))
            {
                updated.Insert(at < leading ? at : updated.Count, name, value?.DeepClone());
            }
            else
            {
                // The value would be overwritten unread.
                JsonRoundTrip.Require(value is null);
            }
        }
    }

    // Positions prove nothing: a replaced item would inherit the properties of its predecessor.
    private void CopyItems(JsonArray stored, JsonArray known, JsonArray updated)
    {
        var after = updated.ToLookup(IdentityOf);
        foreach (var items in stored.Zip(known).ToLookup(static item => IdentityOf(item.Second)))
        {
            var successors = after[items.Key].ToList();
            var isPaired = items.Count() == successors.Count;
            foreach (var (at, item) in items.Index())
            {
                CopyInPlace(item.First, item.Second, isPaired ? successors[at] : null);
            }
        }
    }

    // The key identifies the root, whatever its Id.
    private bool IsSame(JsonObject stored, JsonObject read, JsonObject after)
        => JsonNode.DeepEquals(read[Discriminator], after[Discriminator])
            && (read.Parent is null || JsonNode.DeepEquals(read, after) || IsUnmistakable(stored, read, after));

    private bool IsUnmistakable(JsonObject stored, JsonObject read, JsonObject after) => IdOf(stored) == IdOf(after)
        && MarksOf(read).Concat(MarksOf(after)).All(mark => _byMark[mark].All(one => one == read || one == after));

    /// <summary>Two objects can be confused if they share a mark: their id, or without one a property name.</summary>
    private static IEnumerable<string> MarksOf(JsonObject one) => IdOf(one) is { } id
        ? [$"id {id}"]
        : one.Select(static property => $"name {property.Key}").DefaultIfEmpty("empty");

    private static IEnumerable<JsonObject> ObjectsIn(JsonNode? node) => node switch
    {
        JsonObject one => one.SelectMany(static property => ObjectsIn(property.Value)).Prepend(one),
        JsonArray items => items.SelectMany(ObjectsIn),
        _ => [],
    };

    private static string? IdOf(JsonNode? item) => (item as JsonObject)?.FirstOrDefault(IsId).Value?.ToJsonString();

    private static bool IsId(KeyValuePair<string, JsonNode?> property)
        => property.Value is JsonValue && property.Key.Equals("id", StringComparison.OrdinalIgnoreCase);

    private static string? IdentityOf(JsonNode? item) => IdOf(item) ?? item?.ToJsonString();
}
