using System.Globalization;
using ActorEtcd.Host.Client.Text;

namespace ActorEtcd.Host.Tools.Utl.Backup;

/// <summary>Quotes an argument of a command that is printed for the operator to paste.</summary>
internal static class ShellWord
{
    public static string Of(string text)
    {
        if (text.Length > 0 && text.All(static sign => char.IsAsciiLetterOrDigit(sign) || "_-+=/.,:@%".Contains(sign, StringComparison.Ordinal)))
        {
            return text;
        }

        return text.All(static sign => sign is >= ' ' and <= '~')
            ? $"'{text.Replace("'", @"'\''", StringComparison.Ordinal)}'"
            : $"$'{string.Concat(LosslessUtf8.Encode(text).Select(Escaped))}'";
    }

    private static string Escaped(byte value) => value is >= (byte)' ' and <= (byte)'~' and not ((byte)'\'' or (byte)'\\')
        ? ((char)value).ToString()
        : string.Create(CultureInfo.InvariantCulture, $"\\x{value:x2}");
}
