using System.Text.Json;
using System.Text.Json.Nodes;

namespace ActorEtcd.Host.Member.Hosting;

/// <summary>Carries the stored properties that a type lacks over to the value that replaces them.</summary>
internal static class UnknownProperties
{
    private const string Discriminator = "$type";

    /// <param name="known">The stored value as the type writes it back.</param>
    /// <exception cref="JsonException">It is not certain which item of a list a property belongs to.</exception>
    public static void Copy(JsonNode? stored, JsonNode? known, JsonNode? updated)
    {
        switch (stored, known, updated)
        {
            case (JsonObject before, JsonObject read, JsonObject after)
                when JsonNode.DeepEquals(read[Discriminator], after[Discriminator]):
                foreach (var (name, value) in before)
                {
                    if (read.ContainsKey(name))
                    {
                        Copy(value, read[name], after[name]);
                    }
                    else
                    {
                        after.TryAdd(name, value?.DeepClone());
                    }
                }

                break;
            case (JsonArray before, JsonArray read, JsonArray after) when HasAny(before, read):
                CopyItems(before, read, after);
                break;
        }
    }

    // A null reads like a missing property, so it is no reason to refuse an update.
    private static bool HasAny(JsonNode? stored, JsonNode? known) => (stored, known) switch
    {
        (JsonObject before, JsonObject read) => before.Any(property => read.ContainsKey(property.Key)
            ? HasAny(property.Value, read[property.Key])
            : property.Value is not null),
        (JsonArray before, JsonArray read)
            => before.Zip(read, HasAny).Contains(true) && !JsonRoundTrip.HaveSameItems(before, read),
        _ => false,
    };

    // Positions prove nothing: a replaced item would inherit the properties of its predecessor.
    private static void CopyItems(JsonArray stored, JsonArray known, JsonArray updated)
    {
        var before = stored.Zip(known).ToLookup(static item => IdentityOf(item.Second));
        var after = updated.ToLookup(IdentityOf);
        var hasNewItems = after.Any(items => items.Count() > before[items.Key].Count());
        foreach (var items in before.Where(static items => items.Any(static item => HasAny(item.First, item.Second))))
        {
            JsonNode?[] successors = [.. after[items.Key]];
            var isRemoved = successors is [] && (!hasNewItems || IdOf(items.First().Second) is not null);
            var isMatched = successors.Length == items.Count() && (successors is [_]
                || !items.Select(static item => item.Second).Zip(successors, JsonNode.DeepEquals).Contains(false));
            if (!isRemoved && !isMatched)
            {
                throw new JsonException(
                    $"An item of {stored.GetPath()} has properties that its type lacks, and cannot be recognized after "
                    + "the update. Give the type a unique Id property, or one with [JsonExtensionData].");
            }

            foreach (var (item, successor) in items.Zip(successors))
            {
                Copy(item.First, item.Second, successor);
            }
        }
    }

    private static JsonNode? IdOf(JsonNode? item) => (item as JsonObject)
        ?.FirstOrDefault(static property => property.Key.Equals("id", StringComparison.OrdinalIgnoreCase)).Value;

    private static string? IdentityOf(JsonNode? item) => (IdOf(item) ?? item)?.ToJsonString();
}
