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
        var position = Versions.IndexOf(known);
        var goesBack = position > 0 && IsCurrentAt(member);
        var held = known with
        {
            Members = known.Members.Add(member),
            Returned = goesBack ? known.Returned.Add(member) : known.Returned,
        };
        var next = new DeclarationHistory(
            [.. Versions.Select(one => one == known ? held : one.Among(one.Members.Remove(member)))]);
        return supersedes && position > 0 && next.IsWantedBack(held) ? next.WithCurrent(held) : next;
    }

    /// <summary>Records that the member has a new version. The first version is always the current one.</summary>
    public DeclarationHistory WithNew(MemberId member, Bytes fingerprint, bool supersedes)
    {
        var added = new DeclaredVersion(fingerprint, [], []);
        var next = supersedes || Versions.IsEmpty ? WithCurrent(added) : new(Versions.Insert(1, added));
        return next.With(member, next.Find(fingerprint)!, supersedes: false);
    }

    /// <summary>Forgets removed members, and then the oldest versions that no member has.</summary>
    public DeclarationHistory Trimmed(IEnumerable<MemberId> members, int versionsKept) => new(
    [
        .. Versions.Select(version => version.Among(members))
            .Where((version, age) => age < versionsKept || !version.Members.IsEmpty),
    ]);

    // Members that a rollout has not reached yet can be a majority too, but they never had the current version.
    private bool IsWantedBack(DeclaredVersion earlier)
    {
        var supporters = IsOrphaned ? earlier.Members : earlier.Returned;
        return 2 * supporters.Count > Versions.Sum(static version => version.Members.Count);
    }

    private DeclarationHistory WithCurrent(DeclaredVersion current) => new(
        [.. Versions.Remove(current).Prepend(current).Select(static version => version with { Returned = [] })]);
}

/// <param name="Fingerprint">The digest of an auth file, or the bcrypt hash of a password.</param>
/// <param name="Members">Those that had this version last.</param>
/// <param name="Returned">Those of them that had the current version just before.</param>
internal sealed record DeclaredVersion(
    Bytes Fingerprint, ImmutableSortedSet<MemberId> Members, ImmutableSortedSet<MemberId> Returned)
{
    public DeclaredVersion Among(IEnumerable<MemberId> members)
        => new(Fingerprint, Members.Intersect(members), Returned.Intersect(members));
}
