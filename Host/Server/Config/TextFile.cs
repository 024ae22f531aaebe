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

        return Utf8.IndexOfInvalidSubsequence(bytes) is >= 0 and var fault
            ? throw new ConfigException(
                $"{path}: line {LineOf(bytes, fault)}: invalid UTF-8 (byte 0x{bytes[fault]:x2}): the file is in another encoding, such as a "
                + "Windows code page; save it as UTF-8")
            : Encoding.UTF8.GetString(bytes);
    }

    private static int LineOf(ReadOnlySpan<byte> bytes, int index) => bytes[..index].Count((byte)'\n') + 1;
}
