using System.Collections.Immutable;

namespace ActorEtcd.Host.Server.Api.Auth;

/// <summary>The versions that the auth file or one password has had: the current one, then the superseded.</summary>
internal sealed record DeclarationHistory(ImmutableArray<DeclaredVersion> Versions)
{
    /// <summary>Older versions are forgotten once no member has them.</summary>
    public const int VersionsKept = 16;

    public static readonly DeclarationHistory Empty = new([]);

    public bool HasLaggingMember
        => Versions.Any(version => !version.Members.IsEmpty && version.Fingerprint != Versions[0].Fingerprint);

    /// <summary>Whether no member has the current version: they were removed, or the cluster was restored.</summary>
    public bool IsOrphaned => Versions is [{ Members.IsEmpty: true }, ..];

    public bool IsCurrentAt(MemberId member) => Versions is [var current, ..] && current.Members.Contains(member);

    public bool Knows(MemberId member) => Versions.Any(version => version.Members.Contains(member));

    /// <summary>
    /// Records that the member has one of the versions. An earlier one is current again once every member has it.
    /// Nothing tells one member's rollback from a stale host: neither its last version, nor the times of its files.
    /// </summary>
    public DeclarationHistory With(MemberId member, DeclaredVersion known, bool supersedes)
    {
        var held = known with { Members = known.Members.Add(member) };
        var others = Versions.Remove(known)
            .Select(version => version with { Members = version.Members.Remove(member) }).ToImmutableArray();
        var isUnanimous = others.All(static version => version.Members.IsEmpty);
        return new(others.Insert(supersedes && isUnanimous ? 0 : Versions.IndexOf(known), held));
    }

    /// <summary>Records that the member has a new version. The first version is always the current one.</summary>
    public DeclarationHistory WithNew(MemberId member, Bytes fingerprint, bool supersedes)
    {
        var added = new DeclaredVersion(fingerprint, []);
        var position = supersedes || Versions.IsEmpty ? 0 : 1;
        return new DeclarationHistory(Versions.Insert(position, added)).With(member, added, supersedes: false);
    }

    /// <summary>Forgets removed members, and then the oldest versions.</summary>
    public DeclarationHistory Trimmed(IEnumerable<MemberId> members) => new(
    [
        .. Versions.Select(version => version with { Members = version.Members.Intersect(members) })
            .Where(static (version, age) => age < VersionsKept || !version.Members.IsEmpty),
    ]);
}

/// <param name="Fingerprint">The digest of an auth file, or the bcrypt hash of a password.</param>
/// <param name="Members">Those that had this version last.</param>
internal sealed record DeclaredVersion(Bytes Fingerprint, ImmutableSortedSet<MemberId> Members);
