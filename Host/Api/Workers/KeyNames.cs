using System.Runtime.InteropServices;
using System.Security.Cryptography;

namespace ActorEtcd.Host.Api.Workers;

/// <summary>Turns an application's names into keys. Releases that differed here would not share their locks.</summary>
internal static class KeyNames
{
    private const int ReadableLengthMax = 256;

    /// <summary>The prefix with a slash at its end, unless it is empty.</summary>
    public static string Folder(string prefix)
    {
        ArgumentNullException.ThrowIfNull(prefix);
        return prefix is "" or [.., '/'] ? prefix : $"{prefix}/";
    }

    /// <summary>The name of a lock or an election whose queue does not overlap that of any other name.</summary>
    public static string Queue(string prefix, string name)
    {
        var escaped = Uri.EscapeDataString(name);

        // Escaping replaces a lone surrogate, and never yields a number sign.
        var isReadable = escaped.Length <= ReadableLengthMax && Uri.UnescapeDataString(escaped) == name;
        return Folder(prefix) + (isReadable ? escaped : $"#{HashOf(name)}");
    }

    private static string HashOf(string name)
        => Convert.ToHexStringLower(SHA256.HashData(MemoryMarshal.AsBytes(name.AsSpan())));
}
