using ActorEtcd.Host.Client.Dialing;
using ActorEtcd.Members;
using ActorEtcd.Persistence.Bbolt;
using ActorEtcd.Persistence.DataDir;
using ActorEtcd.Persistence.EtcdData;
using ActorEtcd.Persistence.Files;
using ActorEtcd.Wire;

namespace ActorEtcd.Host.Member.Lifecycle;

/// <summary>
/// Finds the data of a member whose directory is empty after one edit of its settings: a new name, a path that is one
/// level off, or a configuration file. A directory that was renamed, or that a process uses, does not count.
/// </summary>
internal static class NearbyData
{
    private const string Suffix = ".etcd";
    private const StringComparison Ordinal = StringComparison.Ordinal;

    /// <summary>What a restore without flags records, for whichever member it is meant.</summary>
    private const string RestoreDefaultUrl = "http://localhost:2380";

    /// <returns>Null if there is none.</returns>
    public static string? Find(StartupSettings settings)
    {
        var (data, discarded) = (settings.DataDirectory, settings.DiscardedDataDirectory);
        var parent = Path.GetDirectoryName(data) ?? data;
        var isDefault = settings.HasDefaultDataDirectory;
        string[] candidates =
        [
            discarded ?? parent, parent, .. DirectoriesIn(parent), .. DirectoriesIn(data), .. WithOtherNames(settings),
        ];
        return candidates.Except([data]).FirstOrDefault(path => IsUnusedWith(path, (name, id, urls) =>
            (isDefault && path == discarded)
            || (IsBelow(path) && urls.Contains(RestoreDefaultUrl))
            || (IsOwn(urls) && (path == discarded || path == parent || IsBelow(path) || IsOfName(path, name)))
            || (isDefault && IsOfName(path, name) && HasMoved(id, urls))));

        bool IsBelow(string path) => Path.GetDirectoryName(path) == data;

        // Any other path may have been chosen to move the data away.
        bool IsOfName(string path, string name) => DiffersByName(path, name, data, settings.Name)
            || (isDefault && Path.GetFileName(path) is var last && (last == name + Suffix || last is "default"));

        // As text: a changed name leaves the URLs as they are, and a first try at localhost is not a later member at
        // 127.0.0.1.
        bool IsOwn(IEnumerable<string> urls) => urls.Intersect(settings.GivenPeerUrls()).Any();

        // A new host name changes both the name and the URL. Another member on this machine would have another port.
        bool HasMoved(MemberId id, IEnumerable<string> urls) => settings.InitialCluster.Count == 1
            && id == ClusterIdentity.MemberId(urls, settings.InitialClusterToken)
            && urls.Select(PeerUrl.Parse).Any(url => url is { Host: not "localhost", Port: var port }
                && settings.GivenPeerUrls().Any(own => PeerUrl.Parse(own)?.Port == port));
    }

    /// <summary>Whether the path becomes the other when some occurrences of its name become the other name.</summary>
    private static bool DiffersByName(ReadOnlySpan<char> path, string name, ReadOnlySpan<char> other, string otherName)
    {
        for (var at = path.CommonPrefixLength(other); at >= 0 && name.Length > 0 && name != otherName; at--)
        {
            if (path[at..].StartsWith(name) && other[at..].StartsWith(otherName)
                && DiffersByName(path[(at + name.Length)..], name, other[(at + otherName.Length)..], otherName))
            {
                return true;
            }
        }

        return path.SequenceEqual(other);
    }

    /// <summary>For a path such as <c>NAME/data</c>, the same below the directories beside <c>NAME</c>.</summary>
    private static IEnumerable<string> WithOtherNames(StartupSettings settings)
    {
        var (parent, last) = (Path.GetDirectoryName(settings.DataDirectory), Path.GetFileName(settings.DataDirectory));
        return Path.GetFileName(parent)?.Contains(settings.Name, Ordinal) == true
            ? DirectoriesIn(Path.GetDirectoryName(parent)!).Select(other => Path.Combine(other, last))
            : [];
    }

    private static string[] DirectoriesIn(string path)
    {
        try
        {
            return [.. Directory.EnumerateDirectories(path).Order(StringComparer.Ordinal)];
        }
        catch (Exception unreadable) when (unreadable is IOException or UnauthorizedAccessException)
        {
            return [];
        }
    }

    /// <param name="isWanted">Is given the name, id and peer URLs of a member whose data this may be.</param>
    private static bool IsUnusedWith(string path, Func<string, MemberId, IEnumerable<string>, bool> isWanted)
    {
        var member = Path.Combine(path, "member");
        try
        {
            if (MetadataFile.Read(member) is not { } metadata)
            {
                var file = Path.Combine(member, "snap", "db");
                using var database = File.Exists(file) ? EtcdDatabase.Open(file) : null;
                return database?.Members.Any(one => isWanted(one.Name, one.Id, one.PeerUrls)) == true;
            }

            var members = MembersFile.Decode(File.ReadAllBytes(Path.Combine(member, MembersFile.FileName)));
            if (members.Known.Find(new MemberId(metadata.MemberId)) is not { } self
                || !isWanted(metadata.Name, self.Id, self.PeerUrls))
            {
                return false;
            }

            // Last, because the lock could fail the start of another member.
            DiskFileSystem.Instance.Lock(member).Dispose();
            return true;
        }
        catch (Exception noEvidence) when (noEvidence is IOException or UnauthorizedAccessException or DataDirException
            or MalformedMessageException or EtcdDataException or BboltCorruptedException)
        {
            return false;
        }
    }
}
