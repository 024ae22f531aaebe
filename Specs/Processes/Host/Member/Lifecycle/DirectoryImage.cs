using System.Collections.Immutable;
using System.Security.Cryptography;

namespace ActorEtcd.Specs.Processes.Host.Member.Lifecycle;

/// <summary>The files of a stopped member, by path relative to <c>member</c>.</summary>
internal sealed record DirectoryImage(ImmutableSortedDictionary<string, byte[]> Files)
{
    /// <summary>The files that start-up relies on.</summary>
    public string[] DataFiles =>
    [
        .. Files.Keys.Where(static name => !name.Contains("damaged-", StringComparison.Ordinal)
            && (name is "metadata.json" or "members" || Path.GetExtension(name) is ".wal" or ".snap" or ".seg")),
    ];

    public string[] Fingerprint => [.. Files.Select(static file => $"{file.Key} {Convert.ToHexString(SHA256.HashData(file.Value))}")];

    public static DirectoryImage Read(string dataDirectory)
    {
        string member = Path.Combine(dataDirectory, "member");
        return new(Directory.EnumerateFiles(member, "*", SearchOption.AllDirectories)
            .Where(static path => Path.GetFileName(path) != "reserve.tmp")
            .ToImmutableSortedDictionary(path => Path.GetRelativePath(member, path), File.ReadAllBytes, StringComparer.Ordinal));
    }

    public void Write(string dataDirectory)
    {
        if (Directory.Exists(dataDirectory))
        {
            Directory.Delete(dataDirectory, recursive: true);
        }

        foreach ((string name, byte[] content) in Files)
        {
            string path = Path.Combine(dataDirectory, "member", name);
            Directory.CreateDirectory(Path.GetDirectoryName(path)!);
            File.WriteAllBytes(path, content);
        }
    }

    public DirectoryImage With(string name, byte[] content) => new(Files.SetItem(name, content));

    public DirectoryImage Without(string prefix) => new(Files.RemoveRange(Below(prefix).Select(static file => file.Key)));

    /// <summary>Replaces everything with the prefix by what the source has there.</summary>
    public DirectoryImage Take(string prefix, DirectoryImage source) => new(Without(prefix).Files.SetItems(source.Below(prefix)));

    public KeyValuePair<string, byte[]>[] Below(string prefix) => [.. Files.Where(file => file.Key.StartsWith(prefix, StringComparison.Ordinal))];
}
