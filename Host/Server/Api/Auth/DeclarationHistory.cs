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

    /// <summary>Records that a member has a version, which becomes current if that completes a majority.</summary>
    /// <param name="isKnown">Whether the member has recorded files before.</param>
    public DeclarationHistory Offer(MemberId member, Bytes fingerprint, bool isKnown, DeclaringMembers members)
    {
        var next = With(member, fingerprint);
        var held = next.HeldBy(member)!;

        // The members of a restored cluster with outdated files are a majority too, but none of them has gone back.
        var goesBack = isKnown && HeldBy(member)?.Fingerprint != fingerprint;
        return (held.IsPending || goesBack) && members.IsMajority(held.Members) ? next.Adopt(held) : next;
    }

    /// <summary>Records a version that the member has applied. It is current unless another one is.</summary>
    public DeclarationHistory WithApplied(MemberId member, Bytes fingerprint)
        => With(member, fingerprint) is var next && Current.IsEmpty ? next.Adopt(next.HeldBy(member)!) : next;

    public DeclarationHistory Without(MemberId member) => Keeping(holders => holders.Remove(member));

    /// <summary>Forgets removed members, and then the oldest versions that no member has.</summary>
    public DeclarationHistory Trimmed(IEnumerable<MemberId> members, int versionsKept) => new(
    [
        .. Keeping(holders => holders.Intersect(members)).Versions
            .Where((version, age) => age < versionsKept || !version.Members.IsEmpty),
    ]);

    private DeclarationHistory With(MemberId member, Bytes fingerprint)
    {
        var versions = Without(member).Versions;
        return new(versions.FirstOrDefault(one => one.Fingerprint == fingerprint) is { } known
            ? versions.Replace(known, known with { Members = known.Members.Add(member) })
            : versions.Add(new(fingerprint, [member], IsPending: true)));
    }

    private DeclarationHistory Adopt(DeclaredVersion version)
        => new(Versions.Remove(version).Insert(0, version with { IsPending = false }));

    // A pending version that nobody has is forgotten, so that it still counts as new if it comes again.
    private DeclarationHistory Keeping(Func<ImmutableSortedSet<MemberId>, ImmutableSortedSet<MemberId>> holders) => new(
    [
        .. Versions.Select(version => version with { Members = holders(version.Members) })
            .Where(static version => !(version.IsPending && version.Members.IsEmpty)),
    ]);
}

/// <param name="Fingerprint">The digest of an auth file, or the bcrypt hash of a password.</param>
/// <param name="Members">Those that had this version last.</param>
/// <param name="IsPending">Whether it has never been the current one.</param>
internal sealed record DeclaredVersion(Bytes Fingerprint, ImmutableSortedSet<MemberId> Members, bool IsPending);
