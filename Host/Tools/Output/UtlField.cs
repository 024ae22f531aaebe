using System.Globalization;

namespace ActorEtcd.Host.Tools.Output;

/// <summary>One field of a result, with its name in each output format.</summary>
/// <param name="Heading">The name in the table format.</param>
/// <param name="Label">The name in the fields format.</param>
/// <param name="Json">The name in the JSON format.</param>
/// <param name="Value">A number or a string.</param>
/// <param name="Shown">An optional human-readable form of the value.</param>
internal sealed record UtlField(string Heading, string Label, string Json, object Value, string? Shown = null)
{
    public string Plain => Convert.ToString(Value, CultureInfo.InvariantCulture) ?? string.Empty;

    public string Text => Shown ?? Plain;
}
