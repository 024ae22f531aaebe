using ActorEtcd.Host.Protos.Authpb;
using ActorEtcd.Host.Protos.Etcdserverpb;
using Google.Protobuf;

namespace ActorEtcd.Host.Tools.Output;

/// <summary>Formats member, alarm, user and role responses as JSON.</summary>
internal static class AdminJson
{
    public static void Write(JsonText json, IMessage response, bool isHex, CtlVersion version)
    {
        switch (response)
        {
            case MemberAddResponse added:
                Header(json, added.Header, isHex);
                Member(json, "member", added.Member, isHex);
                Members(json, added.Members, isHex);
                return;
            case MemberRemoveResponse removed:
                Header(json, removed.Header, isHex);
                Members(json, removed.Members, isHex);
                return;
            case MemberUpdateResponse updated:
                Header(json, updated.Header, isHex);
                Members(json, updated.Members, isHex);
                return;
            case MemberPromoteResponse promoted:
                Header(json, promoted.Header, isHex);
                Members(json, promoted.Members, isHex);
                return;
            case MemberListResponse list when isHex && version.Minor < 7:
                Header(json, list.Header, isHex);
                json.Array("members", list.Members, (json, member) => LegacyMember(json, member, version));
                return;
            case MemberListResponse list:
                Header(json, list.Header, isHex);
                Members(json, list.Members, isHex);
                return;
        }

        KvJson.Header(json, HeaderOf(response));
        Body(json, response);
    }

    public static void Status(JsonText json, StatusResponse status, CtlVersion version)
    {
        KvJson.Header(json, status.Header);
        json.Field("version", status.Version)
            .Field("dbSize", status.DbSize)
            .Field("leader", status.Leader)
            .Field("raftIndex", status.RaftIndex)
            .Field("raftTerm", status.RaftTerm)
            .Field("raftAppliedIndex", status.RaftAppliedIndex)
            .Field("errors", status.Errors)
            .Field("dbSizeInUse", status.DbSizeInUse)
            .Field("isLearner", status.IsLearner);
        if (!version.ShowsStorageFields)
        {
            return;
        }

        json.Field("storageVersion", status.StorageVersion).Field("dbSizeQuota", status.DbSizeQuota);
        if (status.DowngradeInfo is { } downgrade)
        {
            json.Begin("downgradeInfo").Field("enabled", downgrade.Enabled).Field("targetVersion", downgrade.TargetVersion).End();
        }
    }

    private static void Body(JsonText json, IMessage response)
    {
        switch (response)
        {
            case AlarmResponse alarms:
                json.List("alarms", alarms.Alarms, static (json, alarm) => json.Begin()
                    .Field("memberID", alarm.MemberID).Field("alarm", (long)alarm.Alarm).End());
                break;
            case AuthUserGetResponse user:
                json.Field("roles", user.Roles);
                break;
            case AuthUserListResponse users:
                json.Field("users", users.Users);
                break;
            case AuthRoleListResponse roles:
                json.Field("roles", roles.Roles);
                break;
            case AuthRoleGetResponse role:
                json.List("perm", role.Perm, Permission);
                break;
            case AuthStatusResponse status:
                json.Field("enabled", status.Enabled).Field("authRevision", status.AuthRevision);
                break;
            case DowngradeResponse downgrade:
                json.Field("version", downgrade.Version);
                break;
            default:
                break;
        }
    }

    private static ResponseHeader? HeaderOf(IMessage response) => response switch
    {
        LeaseRevokeResponse revoked => revoked.Header,
        AlarmResponse alarms => alarms.Header,
        MoveLeaderResponse moved => moved.Header,
        DowngradeResponse downgrade => downgrade.Header,
        AuthStatusResponse status => status.Header,
        AuthUserGetResponse user => user.Header,
        AuthUserListResponse users => users.Header,
        AuthRoleGetResponse role => role.Header,
        AuthRoleListResponse roles => roles.Header,
        _ => FieldsPrinter.HeaderOfAuthChange(response),
    };

    private static void Header(JsonText json, ResponseHeader header, bool isHex)
    {
        if (!isHex)
        {
            KvJson.Header(json, header);
            return;
        }

        json.Begin("header")
            .Field("cluster_id", CtlRows.Hex(header.ClusterId), always: true)
            .Field("member_id", CtlRows.Hex(header.MemberId), always: true)
            .Field("revision", header.Revision)
            .Field("raft_term", header.RaftTerm)
            .End();
    }

    private static void Members(JsonText json, IReadOnlyCollection<ActorEtcd.Host.Protos.Etcdserverpb.Member> members, bool isHex)
    {
        if (isHex && members.Count == 0)
        {
            json.Raw("members", "[]");
            return;
        }

        json.List("members", members, (json, member) => Member(json, null, member, isHex));
    }

    private static void Member(JsonText json, string? name, ActorEtcd.Host.Protos.Etcdserverpb.Member member, bool isHex)
    {
        json.Begin(name);
        _ = isHex ? json.Field("ID", CtlRows.Hex(member.ID), always: true) : json.Field("ID", member.ID);
        json.Field("name", member.Name)
            .Field("peerURLs", member.PeerURLs)
            .Field("clientURLs", member.ClientURLs)
            .Field("isLearner", member.IsLearner)
            .End();
    }

    // The --hex format before 3.7 keeps empty fields and omits isLearner. 3.5 spells one field "clientURLS".
    private static void LegacyMember(JsonText json, ActorEtcd.Host.Protos.Etcdserverpb.Member member, CtlVersion version) => json.Begin()
        .Field("ID", CtlRows.Hex(member.ID), always: true)
        .Field("name", member.Name, always: true)
        .Raw("peerURLs", Urls(member.PeerURLs))
        .Raw(version.Minor == 5 ? "clientURLS" : "clientURLs", Urls(member.ClientURLs))
        .End();

    private static string Urls(IReadOnlyCollection<string> urls)
        => urls.Count == 0 ? "null" : $"[{string.Join(',', urls.Select(JsonText.Quoted))}]";

    private static void Permission(JsonText json, Permission permission) => json.Begin()
        .Field("permType", (long)permission.PermType)
        .Field("key", permission.Key)
        .Field("range_end", permission.RangeEnd)
        .End();
}
