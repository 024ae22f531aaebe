using System.Text.Json;
using System.Text.Json.Nodes;

namespace ActorEtcd.Host.Member.Hosting;

/// <summary>Carries the stored properties that a type lacks over to the value that replaces them.</summary>
/// <remarks>
/// JSON does not say which object became which, so no move is inferred. An object keeps its properties only in its
/// place, and after a change only if no other object could be taken for it. Any other case is a removal or refused.
/// </remarks>
internal sealed class UnknownProperties(JsonNode? knownRoot, JsonNode? updatedRoot)
{
    private const string Discriminator = "$type";

    private readonly ILookup<string, JsonObject> _byMark = ObjectsIn(knownRoot).Concat(ObjectsIn(updatedRoot))
        .Where(static one => one.Parent is not null)
        .SelectMany(MarksOf, static (one, mark) => (one, mark))
        .ToLookup(static pair => pair.mark, static pair => pair.one);

    /// <summary>The objects with unknown properties that are no longer in their place.</summary>
    private readonly List<JsonObject> _departed = [];

    /// <summary>The ids of the objects without a predecessor; null for those that have no id.</summary>
    private readonly HashSet<string?> _arrived = [];

    /// <param name="known">The stored value as the type writes it back.</param>
    /// <exception cref="JsonException">It is not certain which object a property belongs to.</exception>
    public static void Copy(JsonNode? stored, JsonNode? known, JsonNode? updated)
    {
        var copy = new UnknownProperties(known, updated);
        copy.CopyInPlace(stored, known, updated);
        if (copy._departed.Find(copy.MayHaveArrived) is { } lost)
        {
            throw new JsonException(
                $"The object {lost.GetPath()} has properties that its type lacks, and cannot be recognized after the "
                + "update. Keep it in its place and give it a unique Id property, or use [JsonExtensionData].");
        }
    }

    private bool MayHaveArrived(JsonObject one) => IdOf(one) is { } id ? _arrived.Contains(id) : _arrived.Count > 0;

    private void CopyInPlace(JsonNode? stored, JsonNode? known, JsonNode? updated)
    {
        switch (stored, known, updated)
        {
            case (JsonObject before, JsonObject read, JsonObject after) when IsSame(read, after):
                foreach (var name in before.Concat(after).Select(static property => property.Key).Distinct().ToList())
                {
                    if (read.ContainsKey(name) || !after.TryAdd(name, before[name]?.DeepClone()))
                    {
                        CopyInPlace(before[name], read[name], after[name]);
                    }
                }

                break;
            case (JsonArray before, JsonArray read, JsonArray after):
                CopyItems(HasAny(before, read) ? before : read, read, after);
                break;
            default:
                _departed.AddRange(HoldersIn(stored, known));
                _arrived.UnionWith(ObjectsIn(updated).Select(IdOf));
                break;
        }
    }

    // Positions prove nothing: a replaced item would inherit the properties of its predecessor.
    private void CopyItems(JsonArray stored, JsonArray known, JsonArray updated)
    {
        var before = stored.Zip(known).ToLookup(static item => IdentityOf(item.Second));
        var after = updated.ToLookup(IdentityOf);
        foreach (var identity in before.Select(static same => same.Key).Union(after.Select(static same => same.Key)))
        {
            var (items, successors) = (before[identity].ToList(), after[identity].ToList());
            var isPaired = items.Count == successors.Count;
            foreach (var (at, item) in items.Index())
            {
                CopyInPlace(item.First, item.Second, isPaired ? successors[at] : null);
            }

            _arrived.UnionWith(isPaired ? [] : successors.SelectMany(ObjectsIn).Select(IdOf));
        }
    }

    // The key identifies the root, whatever its Id.
    private bool IsSame(JsonObject read, JsonObject after)
        => JsonNode.DeepEquals(read[Discriminator], after[Discriminator])
            && (read.Parent is null || JsonNode.DeepEquals(read, after) || IsUnmistakable(read, after));

    private bool IsUnmistakable(JsonObject read, JsonObject after) => IdOf(read) == IdOf(after)
        && MarksOf(read).Concat(MarksOf(after)).All(mark => _byMark[mark].All(one => one == read || one == after));

    /// <summary>Two objects can be confused if they share a mark: their id, or without one a property name.</summary>
    private static IEnumerable<string> MarksOf(JsonObject one) => IdOf(one) is { } id
        ? [$"id {id}"]
        : one.Select(static property => $"name {property.Key}").DefaultIfEmpty("empty");

    private static bool HasAny(JsonNode? stored, JsonNode? known) => HoldersIn(stored, known).Any();

    // A null reads like a missing property, so it is no reason to refuse an update.
    private static IEnumerable<JsonObject> HoldersIn(JsonNode? stored, JsonNode? known) => (stored, known) switch
    {
        (JsonObject before, JsonObject read) => before.SelectMany(property => read.ContainsKey(property.Key)
            ? HoldersIn(property.Value, read[property.Key])
            : property.Value is null ? [] : [read]),
        (JsonArray before, JsonArray read) when !JsonRoundTrip.HaveSameItems(before, read)
            => before.Zip(read, HoldersIn).SelectMany(static holders => holders),
        _ => [],
    };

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
