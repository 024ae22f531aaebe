using System.Globalization;
using System.Text;

namespace ActorEtcd.Problems;

/// <summary>
/// Escapes what a terminal or the reader of a log would act on instead of showing it. A backslash stays, so escaping
/// twice changes nothing.
/// </summary>
internal static class PrintableText
{
    /// <summary>For a log, in which a line break would begin a forged entry.</summary>
    public static string Line(string text) => Escaped(text, keepsLayout: false);

    /// <summary>For a terminal: line breaks and tabs stay.</summary>
    public static string Lines(string text) => Escaped(text, keepsLayout: true);

    private static string Escaped(string text, bool keepsLayout)
    {
        var shown = new StringBuilder(text.Length);
        for (var at = 0; at < text.Length; at++)
        {
            var sign = text[at];
            _ = sign switch
            {
                '\n' or '\t' when keepsLayout => shown.Append(sign),
                '\r' when keepsLayout && text.AsSpan(at).StartsWith("\r\n") => shown.Append(sign),
                '\n' => shown.Append(@"\n"),
                _ when char.IsSurrogatePair(text, at) => shown.Append(sign).Append(text[++at]),

                // A lone surrogate carries a byte that is not UTF-8, as in PEP 383.
                < ' ' or '\x7f' or (>= '\ud800' and <= '\udfff')
                    => shown.Append(CultureInfo.InvariantCulture, $"\\x{(byte)sign:x2}"),

                // Further controls, line separators, and the marks that reverse the direction of what follows.
                (>= '\u0080' and <= '\u009f') or (>= '\u2028' and <= '\u202e') or (>= '\u2066' and <= '\u2069')
                    => shown.Append(CultureInfo.InvariantCulture, $"\\u{(int)sign:x4}"),
                _ => shown.Append(sign),
            };
        }

        return shown.ToString();
    }
}
