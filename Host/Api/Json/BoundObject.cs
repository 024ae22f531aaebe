using System.Collections;
using System.Diagnostics.CodeAnalysis;
using System.Globalization;
using System.Reflection;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace ActorEtcd.Host.Api.Json;

/// <summary>A JSON object, and the instance that it was read into or written from.</summary>
internal sealed class BoundObject
{
    // Marks a place in a list item without an id. Any other place begins with a digit.
    private const char NoId = '*';

    private readonly string? _discriminator;

    private BoundObject(JsonObject json, object? instance, JsonTypeInfo? declared, BoundObject? parent, string place)
    {
        (Json, HasOwnPath) = (json, !place.StartsWith(NoId) && parent?.HasOwnPath != false);
        (Parent, Name) = (parent, place.TrimStart(NoId));
        Path = IsRoot ? "" : parent?.Path + Below(place, IdOf(json) ?? "");
        _discriminator = declared?.PolymorphismOptions?.TypeDiscriminatorPropertyName;

        // Writing renumbers preserved references, so those inside an unknown property would lead elsewhere.
        var hasReferences = declared?.Options.ReferenceHandler is { } handler
            && handler != ReferenceHandler.IgnoreCycles;
        if (instance is not null && declared?.Kind == JsonTypeInfoKind.Object && !hasReferences)
        {
            Type = _discriminator is null ? declared : Resolve(declared, instance.GetType());
        }

        Instance = Type is null ? json : instance!;
    }

    public JsonObject Json { get; }

    /// <summary>Null where the instance cannot be seen, as behind a converter.</summary>
    public JsonTypeInfo? Type { get; }

    public object Instance { get; }

    public BoundObject? Parent { get; }

    /// <summary>The property and keys that lead from the parent to this object, or to its list.</summary>
    public string Name { get; }

    /// <summary>False at and below a list item without an id.</summary>
    public bool HasOwnPath { get; }

    /// <summary>The names and ids that lead here from the root. Items of a list without ids share it.</summary>
    public string Path { get; }

    public bool IsRoot => Json.Parent is null;

    public bool IsStruct => Instance is ValueType;

    public bool HasMetadata => Json.Count > 0 && IsMetadata(Json.GetAt(0).Key);

    public IEnumerable<KeyValuePair<string, JsonNode?>> Unknown => Json.Where(property => Lacks(property.Key));

    /// <summary>Lists all objects but the dictionaries, parents first.</summary>
    public static List<BoundObject> AllIn(JsonNode? json, object? value, JsonTypeInfo type)
        => [.. Walk(json, value, type, parent: null, place: "")];

    // Extension data is the function's to keep, like any property. The serializer fills it only if it has a setter.
    public bool Lacks(string name)
        => IsUndeclared(name) && !Type!.Properties.Any(static one => one is { IsExtensionData: true, Set: not null });

    // Another naming policy, or options that leave out fields, are mistakes. An ignored property has no accessors.
    [UnconditionalSuppressMessage("Trimming", "IL2075", Justification = "A trimmed field keeps its stored value.")]
    public static bool Declares(JsonTypeInfo type, string name) => type.Properties
        .Where(static one => one is { IsExtensionData: false } and not { Get: null, Set: null })
        .Select(static one => one.Name)
        .Concat(type.Type.GetFields(BindingFlags.Instance | BindingFlags.Public).Select(static one => one.Name))
        .Any(declared => Unseparated(declared).Equals(Unseparated(name), StringComparison.OrdinalIgnoreCase));

    private bool IsUndeclared(string name) => Type is not null && !IsMetadata(name) && !Declares(Type, name);

    private bool IsMetadata(string name) => name == _discriminator;

    private static string Unseparated(string name)
        => name.AsSpan().IndexOfAny('_', '-') > 0 ? string.Concat(name.Split('_', '-')) : name;

    private static IEnumerable<BoundObject> Walk(
        JsonNode? json, object? value, JsonTypeInfo? type, BoundObject? parent, string place)
    {
        if (type is not null && Nullable.GetUnderlyingType(type.Type) is { } underlying)
        {
            type = Resolve(type, underlying);
        }

        var element = Resolve(type, type?.ElementType);
        switch (json)
        {
            case JsonArray array:
                var items = KeepsOrder(value) ? ((IEnumerable)value!).Cast<object?>().ToList() : [];
                var holdsCollections = element?.Kind != JsonTypeInfoKind.Object;
                return array.SelectMany((item, at) =>
                {
                    var list = holdsCollections ? Below(place, $"{at}") : place;
                    var marked = IdOf(item) is null ? NoId + list : list;
                    return Walk(item, items.ElementAtOrDefault(at), element, parent, marked);
                });
            case JsonObject map when type?.Kind == JsonTypeInfoKind.Dictionary && value is IDictionary dictionary:
                var values = dictionary.Keys.Cast<object>().ToLookup(NameOf, key => dictionary[key]);
                return map.SelectMany(entry
                    => Walk(entry.Value, values[entry.Key].FirstOrDefault(), element, parent, Below(place, entry.Key)));
            case JsonObject one:
                var bound = new BoundObject(one, value, type, parent, place);
                return one.Where(static child => child.Value is JsonObject or JsonArray)
                    .SelectMany(child => bound.WalkProperty(child.Key, child.Value)).Prepend(bound);
            default:
                return [];
        }
    }

    private IEnumerable<BoundObject> WalkProperty(string name, JsonNode? json)
    {
        var property = Type?.Properties.FirstOrDefault(one => one.Name == name && IsPlainData(one));
        return IsUndeclared(name)
            ? []
            : Walk(json, property?.Get?.Invoke(Instance), Resolve(Type, property?.PropertyType), this, Below("", name));
    }

    // A computed getter is never called, because it may cache what the update is about to change.
    private static bool IsPlainData(JsonPropertyInfo property) => property is { CustomConverter: null }
        and ({ Set: not null } or { AssociatedParameter: not null }
            or { ObjectCreationHandling: JsonObjectCreationHandling.Populate });

    // A stack reverses its items, and a query may yield others each time.
    private static bool KeepsOrder(object? items) => items is IList
        || (items?.GetType() is { IsGenericType: true } type && type.GetGenericTypeDefinition() is var kind
            && (kind == typeof(Queue<>) || kind == typeof(HashSet<>)));

    private static string? NameOf(object key) => key is DateOnly date
        ? date.ToString("O", CultureInfo.InvariantCulture)
        : Convert.ToString(key, CultureInfo.InvariantCulture);

    private static JsonTypeInfo? Resolve(JsonTypeInfo? context, Type? type)
        => type is not null && context!.Options.TryGetTypeInfo(type, out var found) ? found : null;

    private static string Below(string place, string name) => $"{place}{name.Length}:{name}";

    public static string? IdOf(JsonNode? item) => (item as JsonObject)?
        .FirstOrDefault(static one => one.Key.Equals("id", StringComparison.OrdinalIgnoreCase)).Value?.ToJsonString();
}
