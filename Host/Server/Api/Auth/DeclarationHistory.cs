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
    /// The versions that the member's value must be compared with: its own and the newer ones, or all for a new member.
    /// One in between shows that its host got a change and missed the next. Any other value may be a change,
    /// even a return to an earlier one.
    /// </summary>
    public IEnumerable<DeclaredVersion> CandidatesFor(MemberId member)
        => Versions.Take(Versions.TakeWhile(version => !version.Members.Contains(member)).Count() + 1);

    /// <summary>Whether a member's value is to replace the current version.</summary>
    /// <param name="known">The candidate that has this value; null if none has.</param>
    /// <param name="writtenAt">When the member's host got the value.</param>
    /// <param name="now">The time on that host.</param>
    public bool IsSupersededBy(DeclaredVersion? known, long writtenAt, long now)
    {
        if (Versions is not [var current, ..])
        {
            return true;
        }

        // One host's fast clock must not keep the others from changing anything.
        var currentAt = current.WrittenAt <= now ? current.WrittenAt : 0;
        return known is null
            ? writtenAt >= currentAt
            : IsOrphaned && writtenAt > currentAt && !ReferenceEquals(known, current);
    }

    /// <summary>Records that the member has one of the versions.</summary>
    public DeclarationHistory With(MemberId member, DeclaredVersion known) => new(
    [
        .. Versions.Select(version => version with
        {
            Members = ReferenceEquals(version, known) ? version.Members.Add(member) : version.Members.Remove(member),
        }),
    ]);

    /// <summary>Records that the member has a new version. The first version is always the current one.</summary>
    public DeclarationHistory WithNew(MemberId member, Bytes fingerprint, long writtenAt, bool supersedes)
    {
        var added = new DeclaredVersion(fingerprint, [], writtenAt);
        var position = supersedes || Versions.IsEmpty ? 0 : 1;
        return new DeclarationHistory(Versions.Insert(position, added)).With(member, added);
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
/// <param name="WrittenAt">The <see cref="WriteTime"/> of the file that brought it.</param>
internal sealed record DeclaredVersion(Bytes Fingerprint, ImmutableSortedSet<MemberId> Members, long WrittenAt);
