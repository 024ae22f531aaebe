using System.Security.Cryptography;
using System.Text;
using ActorEtcd.Host.Config;
using ActorEtcd.Persistence.Files;

namespace ActorEtcd.Host.Tools.Init;

/// <summary>Durable writes of the text files of <c>init</c>, which only their owner can read.</summary>
internal static class FolderFiles
{
    /// <summary>The key comes first, so an interrupted replacement leaves the old certificate and is redone.</summary>
    public static (string Name, string Text)[] Pair(string name, (string Certificate, string Key) pair)
        => [($"{name}-key.pem", pair.Key), ($"{name}.pem", pair.Certificate)];

    public static void Write(string folder, params (string Name, string Text)[] files)
    {
        DurableFiles.CreateDirectory(folder);
        foreach (var (name, text) in files)
        {
            var content = Encoding.UTF8.GetBytes(text.ReplaceLineEndings("\n").TrimEnd() + "\n");
            DurableFiles.Replace(Path.Combine(folder, name), content);
        }
    }

    public static void CheckAbsent(string folder)
    {
        if (Path.Exists(folder))
        {
            throw new ConfigException($"{folder} exists; choose another name, or use 'init renew' or 'init revoke'");
        }
    }

    public static string[] Subfolders(string folder)
        => Directory.Exists(folder) ? [.. Directory.GetDirectories(folder).Order(StringComparer.Ordinal)] : [];

    public static string RandomName() => RandomNumberGenerator.GetHexString(16, lowercase: true);
}
