using System.Text.Json;
using System.Text.Json.Nodes;

namespace ActorEtcd.Host.Member.Hosting;

/// <summary>Carries the stored properties that a type lacks over to the value that replaces them.</summary>
internal sealed class UnknownProperties
{
    private const string Discriminator = "$type";

    /// <summary>The known objects that have a successor, and those successors.</summary>
    private readonly HashSet<JsonNode> _matched = [];

    /// <summary>Those of them that have changed, so that another object may have taken the place.</summary>
    private readonly HashSet<JsonNode> _assumed = [];

    /// <param name="known">The stored value as the type writes it back.</param>
    /// <exception cref="JsonException">It is not certain which object a property belongs to.</exception>
    public static void Copy(JsonNode? stored, JsonNode? known, JsonNode? updated)
    {
        var copy = new UnknownProperties();
        var before = ObjectsIn(HasAny(stored, known) ? stored : null, known).ToList();
        var after = before is [] ? [] : ObjectsIn(updated, updated).Select(static pair => pair.Known).ToList();

        // Copying changes the content, so these come first.
        var (byIdentity, byContent) = (after.ToLookup(IdentityOf), after.ToLookup(static one => one.ToJsonString()));
        copy.CopyInPlace(stored, known, updated);
        foreach (var same in before.GroupBy(static pair => IdentityOf(pair.Known)))
        {
            copy.CopyMoved(same, byIdentity[same.Key]);
        }

        foreach (var same in before.GroupBy(static pair => pair.Known.ToJsonString()))
        {
            copy.CheckAssumed(same, byContent[same.Key]);
        }

        copy.CheckRemoved(before, after);
    }

    private void CopyInPlace(JsonNode? stored, JsonNode? known, JsonNode? updated)
    {
        switch (stored, known, updated)
        {
            case (JsonObject before, JsonObject read, JsonObject after) when IsSuccessor(read, after):
                _matched.UnionWith([read, after]);
                if (read.Parent is not null && !JsonNode.DeepEquals(read, after))
                {
                    _assumed.UnionWith([read, after]);
                }

                foreach (var (name, value) in before)
                {
                    if (read.ContainsKey(name))
                    {
                        CopyInPlace(value, read[name], after[name]);
                    }
                    else
                    {
                        after.TryAdd(name, value?.DeepClone());
                    }
                }

                break;
            case (JsonArray before, JsonArray read, JsonArray after):
                CopyItems(HasAny(before, read) ? before : read, read, after);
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
    private void CopyItems(JsonArray stored, JsonArray known, JsonArray updated)
    {
        var before = stored.Zip(known).ToLookup(static item => IdentityOf(item.Second));
        var after = updated.ToLookup(IdentityOf);
        var hasNewItems = after.Any(items => items.Count() > before[items.Key].Count());
        foreach (var items in before)
        {
            JsonNode?[] successors = [.. after[items.Key]];
            var isRemoved = successors is [] && (!hasNewItems || IdOf(items.First().Second) is not null);
            var isMatched = successors.Length == items.Count() && (successors is [_]
                || !items.Select(static item => item.Second).Zip(successors, JsonNode.DeepEquals).Contains(false));
            if (!isRemoved && !isMatched && items.Any(static item => HasAny(item.First, item.Second)))
            {
                throw Unrecognized($"An item of {stored.GetPath()}");
            }

            foreach (var (item, successor) in items.Zip(successors))
            {
                CopyInPlace(item.First, item.Second, successor);
            }
        }
    }

    // An object that has left its place may have moved to another list or key.
    private void CopyMoved(IEnumerable<(JsonObject Stored, JsonObject Known)> before, IEnumerable<JsonObject> after)
    {
        var departed = before.Where(pair => !_matched.Contains(pair.Known)).ToList();
        var arrived = after.Where(one => !_matched.Contains(one)).ToList();
        if (arrived is [] || !departed.Any(static pair => HasAny(pair.Stored, pair.Known)))
        {
            return;
        }

        // Objects of different types can have the same Id.
        var (stored, known) = departed[0];
        var isCertain = departed.All(pair => JsonNode.DeepEquals(pair.Stored, stored))
            && arrived.All(one => one.Count == known.Count && one.All(property => known.ContainsKey(property.Key)));
        if (!isCertain)
        {
            throw Unrecognized($"The object {stored.GetPath()}");
        }

        arrived.ForEach(one => CopyInPlace(stored, known, one));
    }

    // What looks like a change under one name may be a move, as in a swap. Both readings must give the same result.
    private void CheckAssumed(IEnumerable<(JsonObject Stored, JsonObject Known)> before, IEnumerable<JsonObject> after)
    {
        var departed = before.Where(pair => IsUncertain(pair.Known)).ToList();
        var arrived = after.Where(IsUncertain).ToList();
        var isIntact = departed is [] || arrived is []
            || (departed.All(pair => IsCopy(pair, arrived[0])) && arrived.All(one => IsCopy(departed[0], one)));
        if (!isIntact)
        {
            throw Unrecognized($"The object {departed[0].Stored.GetPath()}, or the one that it replaces,");
        }

        bool IsUncertain(JsonObject one) => _assumed.Contains(one) || !_matched.Contains(one);

        static bool IsCopy((JsonObject Stored, JsonObject Known) pair, JsonObject one)
            => JsonNode.DeepEquals(pair.Stored, one) || !(HasAny(pair.Stored, pair.Known) || HasAny(one, pair.Known));
    }

    // What looks like a removal may be a move with a change, if a similar object is new.
    private void CheckRemoved(List<(JsonObject Stored, JsonObject Known)> before, List<JsonObject> after)
    {
        var newNames = after.Where(one => !_matched.Contains(one))
            .SelectMany(static one => one, static (_, property) => property.Key).ToHashSet();
        foreach (var (stored, known) in before.Where(pair => !_matched.Contains(pair.Known)))
        {
            if (IdOf(known) is null && HasAny(stored, known) && known.Any(property => newNames.Contains(property.Key)))
            {
                throw Unrecognized($"The object {stored.GetPath()}");
            }
        }
    }

    /// <summary>Parents come before their children.</summary>
    private static IEnumerable<(JsonObject Stored, JsonObject Known)> ObjectsIn(JsonNode? stored, JsonNode? known)
        => (stored, known) switch
        {
            (JsonObject before, JsonObject read)
                => before.SelectMany(property => ObjectsIn(property.Value, read[property.Key])).Prepend((before, read)),
            (JsonArray before, JsonArray read)
                => (HasAny(before, read) ? before : read).Zip(read, ObjectsIn).SelectMany(static objects => objects),
            _ => [],
        };

    // The key identifies the root, whatever its Id.
    private static bool IsSuccessor(JsonObject read, JsonObject after)
    {
        var hasOtherId = (IdOf(read), IdOf(after)) is ({ } former, { } id) && !JsonNode.DeepEquals(former, id);
        return JsonNode.DeepEquals(read[Discriminator], after[Discriminator]) && (read.Parent is null || !hasOtherId);
    }

    private static JsonException Unrecognized(string subject) => new(
        $"{subject} has properties that its type lacks, and cannot be recognized after the update. Give the type a "
        + "unique Id property, or one with [JsonExtensionData].");

    private static JsonNode? IdOf(JsonNode? item) => (item as JsonObject)
        ?.FirstOrDefault(static property => property.Key.Equals("id", StringComparison.OrdinalIgnoreCase)).Value;

    private static string? IdentityOf(JsonNode? item) => (IdOf(item) ?? item)?.ToJsonString();
}
