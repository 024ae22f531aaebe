namespace ActorEtcd.Host.Client.Text;

/// <summary>The values of a setting that has fixed choices, which people write in any letter case.</summary>
internal static class FixedChoices
{
    /// <summary>The choice that the text names, in its own spelling; null if there is none.</summary>
    public static string? Find(IEnumerable<string> choices, string text)
        => choices.FirstOrDefault(choice => choice.Equals(text, StringComparison.OrdinalIgnoreCase));

    /// <summary>The end of an error message, such as "expected off, readonly or on".</summary>
    public static string Expected(IReadOnlyList<string> choices)
        => $"expected {string.Join(", ", choices.SkipLast(1))} or {choices[^1]}";
}
