using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization.Metadata;

namespace ActorEtcd.Host.Api.Json;

/// <summary>Carries the stored properties that a type lacks over to the result of an update.</summary>
/// <remarks>
/// They stay with the instance that was read, wherever it moves. A new instance takes them over only at the root, or if
/// the value has no other object of its type, so nothing guesses which of several it copies. They go with a removed
/// instance if no new one could be its copy. Anything else is refused.
/// </remarks>
internal static class UnknownProperties
{
    /// <param name="hasNewId">The root's id has changed, so a new instance may be a successor and not a copy.</param>
    /// <exception cref="JsonException">It is not certain which object a property belongs to.</exception>
    public static void Copy(List<BoundObject> before, List<BoundObject> after, bool hasNewId)
    {
        var survivors = SurvivorsOf(before, after);
        var created = after.Except(survivors.SelectMany(static same => same)).ToList();
        var newRoot = created.Find(static one => one.IsRoot);
        var (storedOfType, writtenOfType) = (NestedByType(before), NestedByType(after));
        var added = created.Where(one => !one.IsRoot || one.Type != before.FirstOrDefault()?.Type).ToHashSet();

        // Every struct looks new. Unless structs have something to lose, only a greater number of them counts.
        if (!before.Any(static one => one.IsStruct && one.Unknown.Any()))
        {
            added.RemoveWhere(one => one is { IsStruct: true, IsRoot: false }
                && writtenOfType[one.Type].Count() <= storedOfType[one.Type].Count());
        }

        var addedTypes = added.Select(static one => one.Type).ToHashSet();
        foreach (var old in before.Where(static one => one.Unknown.Any()))
        {
            var heirs = HeirsOf(old).ToList();
            var mayHaveCopy = heirs is []
                ? added.Count > 0 || newRoot?.Type == old.Type
                : addedTypes.Overlaps([old.Type, null]) && !heirs.Exists(heir => HasStayed(old, heir));
            var mayHaveSuccessor = hasNewId && ReplacementOf(old).Any();
            Require(!mayHaveCopy && !mayHaveSuccessor, old);
            heirs.ForEach(heir => Add([.. old.Unknown], old, heir));
        }

        IEnumerable<BoundObject> HeirsOf(BoundObject old) => survivors[old].Union(ReplacementOf(old));

        bool HasStayed(BoundObject? old, BoundObject? heir) => old is null || heir is null
            ? old == heir
            : old.Name == heir.Name && HeirsOf(old).Contains(heir) && HasStayed(old.Parent, heir.Parent);

        IEnumerable<BoundObject> ReplacementOf(BoundObject old)
        {
            // An object whose instance cannot be seen may be of any type.
            var isOnly = old.HasOwnPath && !storedOfType.Contains(null) && !writtenOfType.Contains(null)
                && storedOfType[old.Type].Count() == 1 && writtenOfType[old.Type].Count() == 1;
            var one = old.IsRoot ? newRoot : isOnly ? writtenOfType[old.Type].FirstOrDefault(added.Contains) : null;
            return one is not null && (one.Type, one.Path) == (old.Type, old.Path) ? [one] : [];
        }
    }

    private static ILookup<JsonTypeInfo?, BoundObject> NestedByType(List<BoundObject> all)
        => all.Where(static one => !one.IsRoot).ToLookup(static one => one.Type);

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
                + "use UpdateAsync<JsonObject>. To replace the value, as by one with another id, use PutJsonAsync.");
        }
    }
}
