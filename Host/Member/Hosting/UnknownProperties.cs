using System.Text.Json;
using System.Text.Json.Nodes;

namespace ActorEtcd.Host.Member.Hosting;

/// <summary>Carries the stored properties that a type lacks over to the result of an update.</summary>
/// <remarks>
/// They stay with the instance that was read, wherever it moves. A new instance takes them over only at the root, or in
/// the place of the only one of its type that was replaced. They go with a removed instance if no new one could be its
/// copy. Anything else is refused. Equal content never counts, because it does not say which object became which.
/// </remarks>
internal static class UnknownProperties
{
    /// <exception cref="JsonException">It is not certain which object a property belongs to.</exception>
    public static void Copy(List<BoundObject> before, List<BoundObject> after)
    {
        var survivors = SurvivorsOf(before, after);
        var created = after.Except(survivors.SelectMany(static same => same)).ToList();
        var createdOfType = created.Where(static one => !one.IsRoot).ToLookup(static one => one.Type);
        var createdAt = created.ToLookup(static one => (one.Parent, one.Place));
        var goneOfType = before.Where(one => !one.IsRoot && !survivors.Contains(one)).ToLookup(static one => one.Type);
        var storedAt = before.ToLookup(static one => (one.Parent, one.Place));
        var newRoot = created.Find(static one => one.IsRoot);

        Dictionary<BoundObject, BoundObject[]> heirs = [];
        foreach (var old in before)
        {
            heirs[old] = [.. survivors[old], .. InPlaceOf(old).Take(1).Where(one => Replaces(one, old))];
        }

        var strangers = created.Except(heirs.Values.SelectMany(static all => all)).ToHashSet();

        // Every struct looks new. Unless structs have something to lose, only a greater number of them counts.
        if (!before.Any(static one => one.IsStruct && one.Unknown.Any()))
        {
            strangers.RemoveWhere(one => one is { IsStruct: true, IsRoot: false }
                && createdOfType[one.Type].Count() <= goneOfType[one.Type].Count());
        }

        var strangerPaths = strangers.Select(static one => one.Path).ToHashSet();
        foreach (var old in before)
        {
            var unknown = old.Unknown.ToList();
            var isDisplaced = strangerPaths.Contains(old.Path) && heirs[old].All(heir => heir.Path != old.Path);
            var mayHaveCopy = heirs[old] is []
                ? strangers.Count > 0 || newRoot?.Type == old.Type
                : isDisplaced || InPlaceOf(old).Any(strangers.Contains);

            // A null reads like a missing property, so it is no reason to refuse an update.
            Require(!mayHaveCopy || unknown.All(static property => property.Value is null), old);
            foreach (var heir in heirs[old])
            {
                Add(unknown, old, heir);
            }
        }

        IEnumerable<BoundObject> InPlaceOf(BoundObject old) => old switch
        {
            { IsRoot: true } => newRoot is null ? [] : [newRoot],
            _ when old.Place is null || storedAt[(old.Parent, old.Place)].Count() > 1 => [],
            { Parent: null } => createdAt[(null, old.Place)],
            _ => heirs[old.Parent].SelectMany(parent => createdAt[(parent, old.Place)]),
        };

        bool Replaces(BoundObject one, BoundObject old) => old.Type is not null && one.Type == old.Type
            && (old.IsRoot || (goneOfType[old.Type].SequenceEqual([old]) && createdOfType[old.Type].Count() == 1));
    }

    private static ILookup<BoundObject, BoundObject> SurvivorsOf(List<BoundObject> before, List<BoundObject> after)
    {
        var byInstance = after.ToLookup(static one => one.Instance, ReferenceEqualityComparer.Instance);
        return before.SelectMany(old => byInstance[old.Instance], static (old, same) => (Old: old, New: same))
            .ToLookup(static pair => pair.Old, static pair => pair.New);
    }

    private static void Add(List<KeyValuePair<string, JsonNode?>> unknown, BoundObject old, BoundObject heir)
    {
        foreach (var (at, (name, value)) in unknown.Index())
        {
            Require(heir.Lacks(name) && !heir.Json.ContainsKey(name), old);

            // Metadata, such as a base class's discriminator, is read only if it comes first.
            var isLeading = old.Json.GetAt(at).Key == name && !heir.HasMetadata;
            heir.Json.Insert(isLeading ? at : heir.Json.Count, name, value?.DeepClone());
        }
    }

    private static void Require(bool isCertain, BoundObject old)
    {
        if (!isCertain)
        {
            throw new JsonException(
                $"{old.Json.GetPath()} has the property '{old.Unknown.First().Key}', which {old.Type!.Type.Name} "
                + "lacks, and it is unclear which object of the result should keep it. Change the object itself, or "
                + "give its type [JsonExtensionData] and copy it by `with`. To remove it, add no object in that update.");
        }
    }
}
