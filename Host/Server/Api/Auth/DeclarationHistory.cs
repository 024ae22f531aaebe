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

    public bool IsCurrentAt(MemberId member) => Versions is [var current, ..] && current.Members.Contains(member);

    public bool Knows(MemberId member) => Versions.Any(version => version.Members.Contains(member));

    /// <summary>
    /// The versions that the member's value must be compared with: its own and the newer ones, or all for a new member.
    /// One in between shows that its host got a change and missed the next. Any other value is a change, even a
    /// return to an earlier one.
    /// </summary>
    public IEnumerable<DeclaredVersion> CandidatesFor(MemberId member)
        => Versions.Take(Versions.TakeWhile(version => !version.Members.Contains(member)).Count() + 1);

    /// <summary>Records that the member has one of the versions.</summary>
    public DeclarationHistory With(MemberId member, DeclaredVersion known) => new(
    [
        .. Versions.Select(version => version with
        {
            Members = ReferenceEquals(version, known) ? version.Members.Add(member) : version.Members.Remove(member),
        }),
    ]);

    /// <summary>Records that the member has a new version. The first version is always the current one.</summary>
    public DeclarationHistory WithNew(MemberId member, Bytes fingerprint, bool supersedes)
    {
        var added = new DeclaredVersion(fingerprint, []);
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
internal sealed record DeclaredVersion(Bytes Fingerprint, ImmutableSortedSet<MemberId> Members);
