using System.Globalization;

namespace ActorEtcd.Host.Client.Text;

/// <summary>Whole numbers as Go's flag package reads them: 10, 0x0a, 0b1010, 0o12, 012 and 1_000.</summary>
internal static class GoInteger
{
    /// <param name="number">In the range of Go's 64-bit integers, signed and unsigned ones.</param>
    public static bool TryParse(string text, out Int128 number)
    {
        number = 0;
        var digits = text.AsSpan(text is ['+' or '-', ..] ? 1 : 0);
        var (radix, prefix) = RadixOf(digits);
        if (!HasDigitsAroundUnderscores(digits, prefix))
        {
            return false;
        }

        foreach (var digit in digits[prefix..])
        {
            if (digit == '_')
            {
                continue;
            }

            var value = char.IsAsciiHexDigit(digit) ? int.Parse([digit], NumberStyles.HexNumber, CultureInfo.InvariantCulture) : radix;
            number = (number * radix) + value;
            if (value >= radix || number > ulong.MaxValue)
            {
                return false;
            }
        }

        number = text[0] == '-' ? -number : number;
        return number >= long.MinValue;
    }

    private static (int Radix, int Prefix) RadixOf(ReadOnlySpan<char> digits) => digits switch
    {
        ['0', 'x' or 'X', ..] => (16, 2),
        ['0', 'b' or 'B', ..] => (2, 2),
        ['0', 'o' or 'O', ..] => (8, 2),
        ['0', _, ..] => (8, 1),
        _ => (10, 0),
    };

    private static bool HasDigitsAroundUnderscores(ReadOnlySpan<char> digits, int prefix)
        => digits.Length > prefix
            && digits[^1] != '_'
            && (prefix > 0 || digits[0] != '_')
            && digits.IndexOf("__", StringComparison.Ordinal) < 0;
}
