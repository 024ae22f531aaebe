using ActorEtcd.Host.Protos.Etcdserverpb;
using ActorEtcd.Members;

namespace ActorEtcd.Host.Member.Standby;

/// <summary>
/// Recognizes the standby behind the endpoints of its source, as after a gateway was switched. Its responses carry the source's cluster id, so
/// it would appear to be level with itself, and would fence itself.
/// </summary>
internal static class OwnCluster
{
    public const string Refusal = "--standby-of leads to this cluster itself; list the source's members and not a gateway. "
        + "If the source merely has a member with the same name and URLs, change --name";

    /// <summary>The member id alone proves nothing: it is the same in all clusters with default peer URLs.</summary>
    public static bool HasSent(MemberTable own, MemberListResponse response)
        => own.Find(new MemberId(response.Header?.MemberId ?? 0)) is { } member
            && response.Members.Any(listed => listed.ID == member.Id.Value && listed.Name == member.Name && listed.ClientURLs.SequenceEqual(member.ClientUrls));
}
