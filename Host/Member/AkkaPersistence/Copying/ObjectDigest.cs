using System.Collections;
using System.Collections.Immutable;
using System.Globalization;
using System.Reflection;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using System.Security.Cryptography;
using Akka.Actor;

namespace ActorEtcd.Host.Member.AkkaPersistence.Copying;

/// <summary>
/// Compares objects by all their fields. A serializer cannot judge what it drops itself, and a type's own equality may compare only an id.
/// </summary>
internal sealed class ObjectDigest
{
    private const BindingFlags OwnFields = BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.DeclaredOnly;

    private static readonly Type[] Unordered = [typeof(ISet<>), typeof(IImmutableSet<>), typeof(IReadOnlyDictionary<,>)];

    private readonly Dictionary<object, string> _seen = new(ReferenceEqualityComparer.Instance);
    private readonly List<IActorRef> _references = [];

    public static bool AreEqual(object left, object right) => left.GetType() == right.GetType() && new ObjectDigest().Of(left) == new ObjectDigest().Of(right);

    public static IReadOnlyList<IActorRef> ReferencesIn(object value)
    {
        var digest = new ObjectDigest();
        _ = digest.Of(value);
        return digest._references;
    }

    private static string Hash(ReadOnlySpan<byte> bytes) => Convert.ToHexString(SHA256.HashData(bytes));

    // The fields of these depend on capacities and hash codes, so their elements stand for them.
    private static bool IsCollection(Type type) => type.IsArray || (type.IsAssignableTo(typeof(IEnumerable)) && !type.IsValueType
        && type.Namespace?.StartsWith("System.Collections", StringComparison.Ordinal) == true);

    private string Of(object? value) => value switch
    {
        null or Delegate or Pointer or nint => "null",
        string text => $"{text.Length}:{text}",
        byte[] bytes => Hash(bytes),
        IActorRef actor => OfReference(actor),
        decimal number => number.ToString("G29", CultureInfo.InvariantCulture),
        _ when value is MemberInfo or Uri || value.GetType().IsPrimitive => value.GetType().Name + Of(Convert.ToString(value, CultureInfo.InvariantCulture)),
        _ => _seen.TryAdd(value, "cycle") ? _seen[value] = Hash(MemoryMarshal.AsBytes(string.Join(',', PartsOf(value)).AsSpan())) : _seen[value],
    };

    private string OfReference(IActorRef actor)
    {
        _references.Add(actor);
        return Of(actor.Path.ToSerializationFormat());
    }

    private List<string> PartsOf(object value)
    {
        RuntimeHelpers.EnsureSufficientExecutionStack();
        var (parts, type) = (new List<string>(), (Type?)value.GetType());
        for (; type is not null && !IsCollection(type); type = type.BaseType)
        {
            parts.Add(type.ToString());
            parts.AddRange(type.GetFields(OwnFields).Select(field => Of(field.GetValue(value))));
        }

        if (type is not null)
        {
            var elements = ((IEnumerable)value).Cast<object?>().Select(Of);
            var isUnordered = value is IDictionary || type.GetInterfaces().Any(static face => face.IsGenericType && Unordered.Contains(face.GetGenericTypeDefinition()));
            parts.AddRange(isUnordered ? elements.Order(StringComparer.Ordinal) : elements);
        }

        return parts;
    }
}
