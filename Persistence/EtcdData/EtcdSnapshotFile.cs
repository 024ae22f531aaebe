using System.Collections.Immutable;
using System.Globalization;
using System.Text.Json;
using ActorEtcd.Log;
using ActorEtcd.Members;
using ActorEtcd.Persistence.Serialization;
using ActorEtcd.V2;
using ActorEtcd.Wire;

namespace ActorEtcd.Persistence.EtcdData;

/// <summary>
/// A snapshot file of etcd's Raft log (<c>member/snap/&lt;term&gt;-&lt;index&gt;.snap</c>): the membership at its index, and the
/// v2 store. The keys and values of v3 are not in it but in the database.
/// </summary>
internal sealed record EtcdSnapshotFile(
    string Path, long Index, long Term, RaftConfiguration Configuration, IReadOnlyList<Member> Members)
{
    private const string Extension = ".snap";

    /// <summary>The v2 store at the index.</summary>
    public V2State V2 { get; init; } = V2State.Initial;

    /// <summary>
    /// The newest snapshot that the log refers to; null if there is none. A newer file that the log does not refer to
    /// was left by a crash.
    /// </summary>
    /// <exception cref="EtcdDataException">That snapshot file is corrupt.</exception>
    public static EtcdSnapshotFile? FindNewest(string directory, IReadOnlyList<(long Index, long Term)> known)
    {
        var names = known.Where(static mark => mark.Index > 0)
            .OrderByDescending(static mark => mark.Index)
            .Select(static mark => string.Create(CultureInfo.InvariantCulture, $"{mark.Term:x16}-{mark.Index:x16}{Extension}"));
        foreach (var name in names)
        {
            var path = System.IO.Path.Combine(directory, name);
            if (File.Exists(path))
            {
                return Read(path);
            }
        }

        return null;
    }

    /// <exception cref="EtcdFileCorruptedException">The file is not a valid snapshot.</exception>
    public static EtcdSnapshotFile Read(string path)
    {
        try
        {
            return Parse(path, File.ReadAllBytes(path));
        }
        catch (Exception wrong) when (wrong is MalformedMessageException or JsonException)
        {
            throw new EtcdFileCorruptedException(path, 0, wrong.Message);
        }
    }

    private static EtcdSnapshotFile Parse(string path, byte[] content)
    {
        var outer = StrictParser.Parse<Protos.SnapFile>(content);
        if (outer.Content.IsEmpty || outer.Crc != Crc32C.Compute(outer.Content.Span))
        {
            throw new EtcdFileCorruptedException(path, 0, "its checksum does not match");
        }

        var snapshot = StrictParser.Parse<Protos.SnapContent>(outer.Content.Memory);
        var metadata = snapshot.Metadata ?? new();
        var configuration = metadata.Configuration is { } ids
            ? new RaftConfiguration(Sorted(ids.Voters), Sorted(ids.Learners))
            : RaftConfiguration.Empty;
        var data = snapshot.V2Store.Memory;
        var members = data.IsEmpty ? [] : EtcdMemberJson.ParseStore(data);
        var file = new EtcdSnapshotFile(path, metadata.Index, metadata.Term, configuration, members);
        return data.IsEmpty ? file : file with { V2 = EtcdV2Json.Parse(data) };
    }

    private static ImmutableArray<MemberId> Sorted(IEnumerable<ulong> ids)
        => [.. ids.Select(static id => new MemberId(id)).Order()];
}
