using System.Collections.Immutable;

namespace ActorEtcd;

/// <summary>A record prints only the type of an array.</summary>
internal static class ListText
{
    public static string Listed<T>(this ImmutableArray<T> items)
        => items.IsDefault ? "[]" : $"[{string.Join(", ", items)}]";
}
