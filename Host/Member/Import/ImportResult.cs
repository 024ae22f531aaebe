using System.Globalization;

namespace ActorEtcd.Host.Member.Import;

/// <summary>What a new data directory holds, for the operator.</summary>
internal sealed record ImportResult(
    string DataDirectory, ulong ClusterId, MemberId MemberId, string Name, long Revision, long CompactRevision, int Keys, long Index)
{
    /// <summary>The same summary as log fields, without the directory.</summary>
    internal (string Name, object? Value)[] Fields() =>
    [
        ("cluster-id", ClusterId.ToString("x", CultureInfo.InvariantCulture)),
        ("member-id", MemberId.ToString()),
        ("name", Name),
        ("revision", Revision),
        ("compact-revision", CompactRevision),
        ("keys", Keys),
        ("index", Index),
    ];
}
