using System.Collections.Immutable;

namespace ActorEtcd.Host.Server.Api.Auth;

/// <summary>
/// The versions that the auth file or one password has had: the current one, then the superseded.
/// <para>
/// Nothing tells one member's rollback from a stale host: neither its last version, nor the times of its files. So one
/// member's word counts only for a version that no member has ever had, and an earlier one needs a majority.
/// </para>
/// </summary>
internal sealed record DeclarationHistory(ImmutableArray<DeclaredVersion> Versions)
{
    public static readonly DeclarationHistory Empty = new([]);

    /// <summary>Empty if there is no version.</summary>
    public Bytes Current => Versions is [var current, ..] ? current.Fingerprint : Bytes.Empty;

    /// <summary>Whether no member has the current version: they were removed, or the cluster was restored.</summary>
    public bool IsOrphaned => Versions is [{ Members.IsEmpty: true }, ..];

    public bool IsCurrentAt(MemberId member) => Versions is [var current, ..] && current.Members.Contains(member);

    public bool IsSupersededAt(MemberId member) => Knows(member) && !IsCurrentAt(member);

    public bool Knows(MemberId member) => Versions.Any(version => version.Members.Contains(member));

    public DeclaredVersion? Find(Bytes fingerprint) => Versions.FirstOrDefault(one => one.Fingerprint == fingerprint);

    /// <summary>Records that the member has one of the versions.</summary>
    public DeclarationHistory With(MemberId member, DeclaredVersion known, bool supersedes)
    {
        var isChange = Knows(member) && !known.Members.Contains(member);
        var held = known with { Members = known.Members.Add(member) };
        var next = new DeclarationHistory(
            [.. Versions.Select(one => one == known ? held : one with { Members = one.Members.Remove(member) })]);
        var hasMajority = 2 * held.Members.Count > next.Versions.Sum(static version => version.Members.Count);

        // Members that a rollout has not reached are a majority too, and so are those of a restored cluster with
        // outdated files. Neither has gone back.
        var rollsBack = supersedes && isChange && hasMajority;
        return rollsBack ? new(next.Versions.Remove(held).Insert(0, held)) : next;
    }

    /// <summary>Records that the member has a new version. The first version is always the current one.</summary>
    public DeclarationHistory WithNew(MemberId member, Bytes fingerprint, bool supersedes)
    {
        var added = new DeclaredVersion(fingerprint, []);
        var position = supersedes || Versions.IsEmpty ? 0 : 1;
        return new DeclarationHistory(Versions.Insert(position, added)).With(member, added, supersedes: false);
    }

    /// <summary>Forgets removed members, and then the oldest versions that no member has.</summary>
    public DeclarationHistory Trimmed(IEnumerable<MemberId> members, int versionsKept) => new(
    [
        .. Versions.Select(version => version with { Members = version.Members.Intersect(members) })
            .Where((version, age) => age < versionsKept || !version.Members.IsEmpty),
    ]);
}

/// <param name="Fingerprint">The digest of an auth file, or the bcrypt hash of a password.</param>
/// <param name="Members">Those that had this version last.</param>
internal sealed record DeclaredVersion(Bytes Fingerprint, ImmutableSortedSet<MemberId> Members);
