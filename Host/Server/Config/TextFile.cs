using System.Text;
using System.Text.Unicode;
using ActorEtcd.Host.Config;
using ActorEtcd.Persistence;

namespace ActorEtcd.Host.Server.Config;

/// <summary>
/// Reads a configuration file as UTF-8, or as UTF-16 with a byte-order mark. Other encodings are refused rather than misread.
/// </summary>
internal static class TextFile
{
    private static readonly UTF8Encoding Utf8 = new(encoderShouldEmitUTF8Identifier: false, throwOnInvalidBytes: true);

    /// <exception cref="ConfigException">The file cannot be read, or has another encoding.</exception>
    public static string Read(string path)
    {
        byte[] bytes;
        try
        {
            bytes = File.ReadAllBytes(path);
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            throw new ConfigException(FileFailure.Of(error, path));
        }

        return Decode(path, bytes);
    }

    private static string Decode(string path, byte[] bytes)
    {
        switch (bytes)
        {
            case [0xFF, 0xFE, ..]: return Encoding.Unicode.GetString(bytes.AsSpan(2));
            case [0xFE, 0xFF, ..]: return Encoding.BigEndianUnicode.GetString(bytes.AsSpan(2));
            case [0xEF, 0xBB, 0xBF, .. var marked]: bytes = marked; break;
        }

        if (Array.IndexOf(bytes, (byte)0) is >= 0 and var zero)
        {
            throw new ConfigException($"{path}: line {LineOf(bytes, zero)}: the file is not UTF-8 text; save it as UTF-8");
        }

        return Utf8Fault(bytes) is { } fault
            ? throw new ConfigException(
                $"{path}: line {LineOf(bytes, fault)}: invalid UTF-8 (byte 0x{bytes[fault]:x2}): the file is in another encoding, such as a "
                + "Windows code page; save it as UTF-8")
            : Utf8.GetString(bytes);
    }

    /// <summary>The offset of the first invalid UTF-8 byte; null if there is none.</summary>
    private static int? Utf8Fault(ReadOnlySpan<byte> bytes)
    {
        if (System.Text.Unicode.Utf8.IsValid(bytes))
        {
            return null;
        }

        var at = 0;
        while (Rune.DecodeFromUtf8(bytes[at..], out _, out var length) == System.Buffers.OperationStatus.Done)
        {
            at += length;
        }

        return at;
    }

    private static int LineOf(ReadOnlySpan<byte> bytes, int index) => bytes[..index].Count((byte)'\n') + 1;
}
