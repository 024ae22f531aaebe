using System.Buffers;
using System.Text;
using Google.Protobuf;

namespace ActorEtcd.Host.Client.Text;

/// <summary>
/// Carries arbitrary bytes in a string, as Go's strings do. A byte that is not part of valid UTF-8 becomes the unpaired surrogate
/// U+DC80 to U+DCFF, which valid text never contains (the scheme of PEP 383).
/// </summary>
internal static class LosslessUtf8
{
    private const char EscapeBase = '\uDC00';
    private const char FirstEscape = '\uDC80';
    private const char LastEscape = '\uDCFF';

    public static string Decode(ReadOnlySpan<byte> bytes)
    {
        var text = new StringBuilder(bytes.Length);
        Span<char> decoded = new char[2];
        while (!bytes.IsEmpty)
        {
            if (Rune.DecodeFromUtf8(bytes, out var rune, out int used) == OperationStatus.Done)
            {
                text.Append(decoded[..rune.EncodeToUtf16(decoded)]);
                bytes = bytes[used..];
            }
            else
            {
                text.Append((char)(EscapeBase + bytes[0]));
                bytes = bytes[1..];
            }
        }

        return text.ToString();
    }

    public static byte[] Encode(ReadOnlySpan<char> text)
    {
        // An escape counts as the three bytes of U+FFFD, so this is an upper bound.
        var bytes = new byte[Encoding.UTF8.GetByteCount(text)];
        int count = Encode(text, bytes);
        return count == bytes.Length ? bytes : bytes[..count];
    }

    /// <summary>Returns the number of bytes written. The destination must be large enough for the text as ordinary UTF-8.</summary>
    public static int Encode(ReadOnlySpan<char> text, Span<byte> destination)
    {
        int count = 0;
        for (int escape; (escape = IndexOfEscape(text)) >= 0; text = text[(escape + 1)..])
        {
            count += Encoding.UTF8.GetBytes(text[..escape], destination[count..]);
            destination[count++] = (byte)text[escape];
        }

        return count + Encoding.UTF8.GetBytes(text, destination[count..]);
    }

    public static ByteString ToByteString(string text) => UnsafeByteOperations.UnsafeWrap(Encode(text));

    /// <summary>Whether the bytes were valid UTF-8.</summary>
    public static bool IsText(string text) => IndexOfEscape(text) < 0;

    private static int IndexOfEscape(ReadOnlySpan<char> text)
    {
        for (int i = 0; i < text.Length; i++)
        {
            if (text[i] is >= FirstEscape and <= LastEscape && (i == 0 || !char.IsHighSurrogate(text[i - 1])))
            {
                return i;
            }
        }

        return -1;
    }
}
