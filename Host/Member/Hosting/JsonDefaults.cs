using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace ActorEtcd.Host.Member.Hosting;

/// <summary>The options for JSON values whose caller gives none.</summary>
[RequiresDynamicCode(UsesReflection)]
[RequiresUnreferencedCode(UsesReflection)]
internal static class JsonDefaults
{
    private const string UsesReflection = "JSON serialization uses reflection.";

    private static readonly DefaultJsonTypeInfoResolver Contracts = new() { Modifiers = { ReadWhatIsWritten } };

    // With its own defaults, the serializer writes a tuple as {} and reads names in camel case as missing.
    public static readonly JsonSerializerOptions Lenient = new()
    {
        IncludeFields = true,
        PropertyNameCaseInsensitive = true,
        TypeInfoResolver = Contracts,
    };

    // An update writes the whole value, so it would delete or rename what its type does not have.
    public static readonly JsonSerializerOptions Lossless = new()
    {
        IncludeFields = true,
        UnmappedMemberHandling = JsonUnmappedMemberHandling.Disallow,
        TypeInfoResolver = Contracts,
    };

    // The serializer writes a member that has no public setter, but skips it when reading. An update would reset it.
    private static void ReadWhatIsWritten(JsonTypeInfo type)
    {
        foreach (var member in type.Properties.Where(static member => member is { Get: not null, Set: null }))
        {
            member.Set = MayBeView(member.PropertyType) ? null : SetterOf(member.AttributeProvider);
        }
    }

    // Replacing a view of a private collection would hide later changes to that collection.
    private static bool MayBeView(Type type)
        => type.Name.Contains("ReadOnly", StringComparison.Ordinal) || type.Name == typeof(IEnumerable<>).Name;

    private static Action<object, object?>? SetterOf(ICustomAttributeProvider? member) => member switch
    {
        FieldInfo field => field.SetValue,
        PropertyInfo { CanWrite: true } property => property.SetValue,
        PropertyInfo property => SetterOf(property.DeclaringType?.GetField(
            $"<{property.Name}>k__BackingField", BindingFlags.Instance | BindingFlags.NonPublic)),
        _ => null,
    };
}
