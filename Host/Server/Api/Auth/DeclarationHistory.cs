using System.Collections.Immutable;

namespace ActorEtcd.Host.Server.Api.Auth;

/// <summary>
/// The versions of the auth file or of one password: the current one, then the superseded, then the pending.
/// <para>
/// Nothing tells one member's change from a stale host or a wrong copy: neither its last version, nor the times of its
/// files. So one member's word never counts, and a version becomes current only when most members have it.
/// </para>
/// </summary>
internal sealed record DeclarationHistory(ImmutableArray<DeclaredVersion> Versions)
{
    public static readonly DeclarationHistory Empty = new([]);

    /// <summary>Empty if no version has become current yet.</summary>
    public Bytes Current => Versions is [{ IsPending: false } current, ..] ? current.Fingerprint : Bytes.Empty;

    public DeclaredVersion? HeldBy(MemberId member) => Versions.FirstOrDefault(one => one.Members.Contains(member));

    public DeclaredVersion? Find(Bytes fingerprint) => Versions.FirstOrDefault(one => one.Fingerprint == fingerprint);

    /// <summary>Records that a member has a version, which becomes current if that completes a majority.</summary>
    /// <param name="isKnown">Whether the member is known to have had another version, or none, before.</param>
    public DeclarationHistory Offer(MemberId member, Bytes fingerprint, bool isKnown, DeclaringMembers members)
    {
        // The members of a restored cluster with outdated files are a majority too, but none of them has gone back.
        var isChange = HeldBy(member)?.Fingerprint != fingerprint;
        var next = With(member, fingerprint, goesBack: isKnown && isChange && fingerprint != Current);
        var held = next.HeldBy(member)!;

        // A version that was refused at its arrival does not win later because its opponents restart.
        var wins = members.IsMajority(held.Members) || (isChange && members.IsUnopposed(held.Members));
        return (held.IsPending || held.IsRecalled) && wins ? next.Adopt(held) : next;
    }

    public DeclarationHistory Without(MemberId member) => Keeping(holders => holders.Remove(member));

    /// <summary>Forgets removed members, and then the oldest versions that no member has.</summary>
    public DeclarationHistory Trimmed(IEnumerable<MemberId> members, int versionsKept) => new(
    [
        .. Keeping(holders => holders.Intersect(members)).Versions
            .Where((version, age) => age < versionsKept || !version.Members.IsEmpty),
    ]);

    private DeclarationHistory Adopt(DeclaredVersion version) => new(
    [
        .. Versions.Remove(version).Prepend(version with { IsPending = false })
            .Select(static one => one with { IsRecalled = false }),
    ]);

    private DeclarationHistory With(MemberId member, Bytes fingerprint, bool goesBack)
    {
        var versions = HeldBy(member)?.Fingerprint == fingerprint ? Versions : Without(member).Versions;
        if (versions.FirstOrDefault(one => one.Fingerprint == fingerprint) is not { } known)
        {
            return new(versions.Add(new(fingerprint, [member], IsPending: true, IsRecalled: false)));
        }

        var isRecalled = known.IsRecalled || (goesBack && !known.IsPending);
        var held = known with { Members = known.Members.Add(member), IsRecalled = isRecalled };
        return new(versions.Replace(known, held));
    }

    // A pending version that nobody has is forgotten, so that it still counts as new if it comes again.
    private DeclarationHistory Keeping(Func<ImmutableSortedSet<MemberId>, ImmutableSortedSet<MemberId>> holders) => new(
    [
        .. from version in Versions
           let members = holders(version.Members)
           where !(version.IsPending && members.IsEmpty)
           select version with { Members = members, IsRecalled = version.IsRecalled && !members.IsEmpty },
    ]);
}

/// <param name="Fingerprint">The digest of an auth file, or the bcrypt hash of a password.</param>
/// <param name="Members">Those that had this version last.</param>
/// <param name="IsPending">Whether it has never been the current one.</param>
/// <param name="IsRecalled">Whether a member has gone back to it since the last change of the current one.</param>
internal sealed record DeclaredVersion(
    Bytes Fingerprint, ImmutableSortedSet<MemberId> Members, bool IsPending, bool IsRecalled);
