using System.Formats.Tar;
using System.Globalization;
using System.IO.Compression;
using ActorEtcd.Specs.Support;
using Xunit;

namespace ActorEtcd.Specs.Host.Formats;

/// <summary>A temporary copy of what <c>record.sh</c> has kept of a release.</summary>
internal sealed class Recording : IDisposable
{
    private const string Folder = "Specs/Persistence/Formats/Releases";

    private readonly TempDir _dir = new();
    private readonly Version _release;

    /// <param name="parts">The top-level folders to unpack, in addition to the top-level files.</param>
    public Recording(string release, params string[] parts)
    {
        _release = Version.Parse(release);
        using var packed = new MemoryStream(Convert.FromBase64String(Repository.Read($"{Folder}/{release}.txt")));
        using var archive = new TarReader(new ZstandardStream(packed, CompressionMode.Decompress));
        while (archive.GetNextEntry() is PaxTarEntry entry)
        {
            if (entry.Name.Split('/') is var path && (path.Length == 1 || parts.Contains(path[0])))
            {
                Unpack(entry);
            }
        }
    }

    public static IEnumerable<string> Releases
        => Repository.Files(Folder, ".txt").Select(static file => Path.GetFileNameWithoutExtension(file));

    public static TheoryData<string> Since(string first)
        => new(Releases.Where(release => Version.Parse(release) >= Version.Parse(first)).ToArray());

    public bool IsSince(string first) => _release >= Version.Parse(first);

    /// <summary>Each release has loopback addresses that nothing else uses, because members store theirs.</summary>
    public string Address(int host) => $"127.83.{_release.Minor}.{host}";

    public string At(string name) => Path.Combine(_dir.Path, name);

    /// <returns>The path of the new file.</returns>
    public string Write(string name, string text)
    {
        File.WriteAllText(At(name), text);
        return At(name);
    }

    public void Dispose() => _dir.Dispose();

    private void Unpack(PaxTarEntry entry)
    {
        string path = At(entry.Name);
        Directory.CreateDirectory(Path.GetDirectoryName(path)!);
        using (var file = File.Create(path))
        {
            entry.DataStream?.CopyTo(file);
            file.SetLength(Number("length"));
        }

        // A segment's summary counts only while the segment has its time.
        File.SetLastWriteTimeUtc(path, DateTime.UnixEpoch.AddTicks(Number("mtime") / TimeSpan.NanosecondsPerTick));

        long Number(string name)
            => long.Parse(entry.ExtendedAttributes[$"ACTORETCD.{name}"], CultureInfo.InvariantCulture);
    }
}
