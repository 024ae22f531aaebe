using ActorEtcd.Host.Protos.Actoretcdpb;
using ActorEtcd.Host.Protos.Etcdserverpb;
using ActorEtcd.Host.Protos.V3electionpb;
using ActorEtcd.Host.Protos.V3lockpb;
using static ActorEtcd.Host.Member.Routes.Auditing;
using static ActorEtcd.Host.Member.Routes.CallLength;
using static ActorEtcd.Host.Member.Routes.LearnerRule;
using static ActorEtcd.Host.Member.Routes.Repetition;
using static ActorEtcd.Host.Member.Routes.Requirement;
using static ActorEtcd.Raft.Serving.RequestClass;

namespace ActorEtcd.Host.Member.Routes;

/// <summary>
/// Every RPC of a member, with all of its policies. The JSON gateway, the dashboard and the gRPC proxy call the same
/// ones. As in etcd, users and roles are read through the log, so those reads have the class of a write.
/// </summary>
internal static class Rpcs
{
    // Static fields are initialized in order, so this one must come first.
    private static readonly Dictionary<string, RpcRoute> ByPath = [];

    public static readonly RpcRoute Range = Declare(
        new(
            "/etcdserverpb.KV/Range",
            Permission, Refusals, Read, LearnersIfSerializable, Idempotent, Brief, Audited: null)
        { IsStaleWhenFull = true });
    public static readonly RpcRoute RangeStream = Declare(
        new(
            "/etcdserverpb.KV/RangeStream",
            Permission, Refusals, Read, VotersOnly, Once, LongLived, RangeRequest.Parser)
        { IsStaleWhenFull = true });
    public static readonly RpcRoute Put = Declare(
        new("/etcdserverpb.KV/Put", Permission, Writes, Growth, VotersOnly, Once, Brief, Audited: null));
    public static readonly RpcRoute DeleteRange = Declare(
        new("/etcdserverpb.KV/DeleteRange", Permission, Writes, Write, VotersOnly, Once, Brief, Audited: null));
    public static readonly RpcRoute Txn = Declare(
        new("/etcdserverpb.KV/Txn", Permission, Writes, Growth, VotersOnly, Once, Brief, Audited: null)
        { IsStaleWhenFull = true });
    public static readonly RpcRoute Compact = Declare(
        new("/etcdserverpb.KV/Compact", Root, Writes, Write, VotersOnly, Once, Brief, CompactionRequest.Parser)
        { WritesConditionally = true });

    public static readonly RpcRoute Watch = Declare(
        new("/etcdserverpb.Watch/Watch", WatchPermission, Refusals, Local, VotersOnly, Once, Coalesced, Audited: null)
        { IsBetterElsewhere = true, IsStaleWhenFull = true });

    public static readonly RpcRoute LeaseGrant = Declare(
        new("/etcdserverpb.Lease/LeaseGrant", User, Writes, Growth, VotersOnly, Once, Brief, LeaseGrantRequest.Parser)
        { WritesConditionally = true, IsHarmless = true });
    public static readonly RpcRoute LeaseRevoke = Declare(
        new(
            "/etcdserverpb.Lease/LeaseRevoke",
            Permission, Writes, Write, VotersOnly, Once, Brief, LeaseRevokeRequest.Parser)
        { WritesConditionally = true });
    public static readonly RpcRoute LeaseKeepAlive = Declare(
        new(
            "/etcdserverpb.Lease/LeaseKeepAlive",
            Permission, Refusals, Local, VotersOnly, Once, Coalesced, Audited: null)
        { IsStaleWhenFull = true });
    public static readonly RpcRoute LeaseTimeToLive = Declare(
        new(
            "/etcdserverpb.Lease/LeaseTimeToLive",
            Permission, Refusals, Read, VotersOnly, Idempotent, Brief, Audited: null));
    public static readonly RpcRoute LeaseLeases = Declare(
        new(
            "/etcdserverpb.Lease/LeaseLeases",
            Permission, Refusals, Local, VotersOnly, Idempotent, Brief, Audited: null));

    public static readonly RpcRoute MemberList = Declare(
        new("/etcdserverpb.Cluster/MemberList", User, Refusals, Read, VotersOnly, Idempotent, Brief, Audited: null));
    public static readonly RpcRoute MemberAdd = Declare(
        new(
            "/etcdserverpb.Cluster/MemberAdd",
            Root, Administration, Local, VotersOnly, Once, Brief, MemberAddRequest.Parser)
        { IsBetterElsewhere = true });
    public static readonly RpcRoute MemberRemove = Declare(
        new(
            "/etcdserverpb.Cluster/MemberRemove",
            Root, Administration, Local, VotersOnly, Once, Brief, MemberRemoveRequest.Parser)
        { IsBetterElsewhere = true });
    public static readonly RpcRoute MemberUpdate = Declare(
        new(
            "/etcdserverpb.Cluster/MemberUpdate",
            Root, Administration, Local, VotersOnly, Once, Brief, MemberUpdateRequest.Parser)
        { IsBetterElsewhere = true });
    public static readonly RpcRoute MemberPromote = Declare(
        new(
            "/etcdserverpb.Cluster/MemberPromote",
            Root, Administration, Local, VotersOnly, Once, Brief, MemberPromoteRequest.Parser)
        { IsBetterElsewhere = true });

    public static readonly RpcRoute Status = Declare(
        new("/etcdserverpb.Maintenance/Status", User, Refusals, Local, LearnersToo, Idempotent, Brief, Audited: null)
        { RespondsEarly = true, IsHarmless = true });
    public static readonly RpcRoute Alarm = Declare(
        new("/etcdserverpb.Maintenance/Alarm", Root, Writes, Read, VotersOnly, Once, Brief, AlarmRequest.Parser)
        { ReadRequires = User, WritesConditionally = true });
    public static readonly RpcRoute Hash = Declare(
        new("/etcdserverpb.Maintenance/Hash", Root, Refusals, Local, VotersOnly, Idempotent, Brief, Audited: null));
    public static readonly RpcRoute HashKv = Declare(
        new("/etcdserverpb.Maintenance/HashKV", Root, Refusals, Local, VotersOnly, Idempotent, Brief, Audited: null));
    public static readonly RpcRoute Defragment = Declare(
        new("/etcdserverpb.Maintenance/Defragment", Root, Writes, Local, VotersOnly, Once, Brief, Audited: null));
    public static readonly RpcRoute Snapshot = Declare(
        new("/etcdserverpb.Maintenance/Snapshot", Root, Writes, Local, LearnersToo, Once, LongLived, Audited: null));
    public static readonly RpcRoute MoveLeader = Declare(
        new(
            "/etcdserverpb.Maintenance/MoveLeader",
            Root, Writes, Local, VotersOnly, Once, Brief, MoveLeaderRequest.Parser));
    public static readonly RpcRoute Downgrade = Declare(
        new(
            "/etcdserverpb.Maintenance/Downgrade",
            Root, Writes, Write, VotersOnly, Once, Brief, DowngradeRequest.Parser)
        { WritesConditionally = true });

    public static readonly RpcRoute Authenticate = Declare(
        new(
            "/etcdserverpb.Auth/Authenticate",
            Nothing, Login, Write, VotersOnly, Idempotent, Brief, AuthenticateRequest.Parser)
        { IsHarmless = true });
    public static readonly RpcRoute AuthStatus = Declare(
        new("/etcdserverpb.Auth/AuthStatus", Nothing, Refusals, Write, VotersOnly, Idempotent, Brief, Audited: null)
        { IsHarmless = true });
    public static readonly RpcRoute UserGet = Declare(
        new("/etcdserverpb.Auth/UserGet", Permission, Refusals, Write, VotersOnly, Idempotent, Brief, Audited: null));
    public static readonly RpcRoute RoleGet = Declare(
        new("/etcdserverpb.Auth/RoleGet", Permission, Refusals, Write, VotersOnly, Idempotent, Brief, Audited: null));
    public static readonly RpcRoute UserList = Declare(
        new("/etcdserverpb.Auth/UserList", Root, Refusals, Write, VotersOnly, Idempotent, Brief, Audited: null));
    public static readonly RpcRoute RoleList = Declare(
        new("/etcdserverpb.Auth/RoleList", Root, Refusals, Write, VotersOnly, Idempotent, Brief, Audited: null));
    public static readonly RpcRoute AuthEnable = Declare(
        new("/etcdserverpb.Auth/AuthEnable", Root, Administration, Write, VotersOnly, Once, Brief, Audited: null)
        { WritesConditionally = true });
    public static readonly RpcRoute AuthDisable = Declare(
        new("/etcdserverpb.Auth/AuthDisable", Root, Administration, Write, VotersOnly, Once, Brief, Audited: null)
        { WritesConditionally = true });
    public static readonly RpcRoute UserAdd = Declare(
        new(
            "/etcdserverpb.Auth/UserAdd",
            Root, Administration, Write, VotersOnly, Once, Brief, AuthUserAddRequest.Parser)
        { WritesConditionally = true });
    public static readonly RpcRoute UserDelete = Declare(
        new(
            "/etcdserverpb.Auth/UserDelete",
            Root, Administration, Write, VotersOnly, Once, Brief, AuthUserDeleteRequest.Parser)
        { WritesConditionally = true });
    public static readonly RpcRoute UserChangePassword = Declare(
        new(
            "/etcdserverpb.Auth/UserChangePassword",
            Root, Administration, Write, VotersOnly, Once, Brief, AuthUserChangePasswordRequest.Parser)
        { WritesConditionally = true });
    public static readonly RpcRoute UserGrantRole = Declare(
        new(
            "/etcdserverpb.Auth/UserGrantRole",
            Root, Administration, Write, VotersOnly, Once, Brief, AuthUserGrantRoleRequest.Parser)
        { WritesConditionally = true });
    public static readonly RpcRoute UserRevokeRole = Declare(
        new(
            "/etcdserverpb.Auth/UserRevokeRole",
            Root, Administration, Write, VotersOnly, Once, Brief, AuthUserRevokeRoleRequest.Parser)
        { WritesConditionally = true });
    public static readonly RpcRoute RoleAdd = Declare(
        new(
            "/etcdserverpb.Auth/RoleAdd",
            Root, Administration, Write, VotersOnly, Once, Brief, AuthRoleAddRequest.Parser)
        { WritesConditionally = true });
    public static readonly RpcRoute RoleDelete = Declare(
        new(
            "/etcdserverpb.Auth/RoleDelete",
            Root, Administration, Write, VotersOnly, Once, Brief, AuthRoleDeleteRequest.Parser)
        { WritesConditionally = true });
    public static readonly RpcRoute RoleGrantPermission = Declare(
        new(
            "/etcdserverpb.Auth/RoleGrantPermission",
            Root, Administration, Write, VotersOnly, Once, Brief, AuthRoleGrantPermissionRequest.Parser)
        { WritesConditionally = true });
    public static readonly RpcRoute RoleRevokePermission = Declare(
        new(
            "/etcdserverpb.Auth/RoleRevokePermission",
            Root, Administration, Write, VotersOnly, Once, Brief, AuthRoleRevokePermissionRequest.Parser)
        { WritesConditionally = true });

    public static readonly RpcRoute Lock = Declare(
        new("/v3lockpb.Lock/Lock", Permission, Writes, Growth, VotersOnly, Once, LongLived, LockRequest.Parser)
        { WritesConditionally = true });
    public static readonly RpcRoute Unlock = Declare(
        new("/v3lockpb.Lock/Unlock", Permission, Writes, Write, VotersOnly, Once, Brief, UnlockRequest.Parser));

    public static readonly RpcRoute Campaign = Declare(
        new(
            "/v3electionpb.Election/Campaign",
            Permission, Writes, Growth, VotersOnly, Once, LongLived, CampaignRequest.Parser)
        { WritesConditionally = true });
    public static readonly RpcRoute Proclaim = Declare(
        new(
            "/v3electionpb.Election/Proclaim",
            Permission, Writes, Growth, VotersOnly, Once, Brief, ProclaimRequest.Parser)
        { WritesConditionally = true });
    public static readonly RpcRoute Resign = Declare(
        new("/v3electionpb.Election/Resign", Permission, Writes, Write, VotersOnly, Once, Brief, ResignRequest.Parser));
    public static readonly RpcRoute Leader = Declare(
        new(
            "/v3electionpb.Election/Leader",
            Permission, Refusals, Read, VotersOnly, Idempotent, Brief, LeaderRequest.Parser));
    public static readonly RpcRoute Observe = Declare(
        new(
            "/v3electionpb.Election/Observe",
            Permission, Refusals, Local, VotersOnly, Once, LongLived, LeaderRequest.Parser));

    public static readonly RpcRoute UsageTop = Declare(
        new("/actoretcdpb.Usage/Top", Root, Refusals, Local, LearnersToo, Once, Brief, Audited: null));

    public static readonly RpcRoute QuotaList = Declare(
        new("/actoretcdpb.Quota/QuotaList", Root, Refusals, Local, VotersOnly, Once, Brief, Audited: null));
    public static readonly RpcRoute QuotaSet = Declare(
        new(
            "/actoretcdpb.Quota/QuotaSet",
            Root, Administration, Write, VotersOnly, Once, Brief, QuotaSetRequest.Parser)
        { NeedsCurrentUsers = true });
    public static readonly RpcRoute QuotaDelete = Declare(
        new(
            "/actoretcdpb.Quota/QuotaDelete",
            Root, Administration, Write, VotersOnly, Once, Brief, QuotaDeleteRequest.Parser)
        { NeedsCurrentUsers = true });

    public static readonly RpcRoute StandbyStatus = Declare(
        new("/actoretcdpb.Standby/Status", Root, Refusals, Local, LearnersToo, Idempotent, Brief, Audited: null)
        { RespondsEarly = true });
    public static readonly RpcRoute StandbyPromote = Declare(
        new("/actoretcdpb.Standby/Promote", Root, Administration, Write, VotersOnly, Once, Brief, Audited: null)
        { NeedsCurrentUsers = true });
    public static readonly RpcRoute StandbyAbort = Declare(
        new("/actoretcdpb.Standby/Abort", Root, Administration, Write, VotersOnly, Once, Brief, Audited: null)
        { NeedsCurrentUsers = true });
    public static readonly RpcRoute StandbyDetach = Declare(
        new("/actoretcdpb.Standby/Detach", Root, Administration, Write, VotersOnly, Once, Brief, Audited: null)
        { NeedsCurrentUsers = true });

    public static readonly RpcRoute HealthCheck = Declare(
        new("/grpc.health.v1.Health/Check", Nothing, Refusals, Local, LearnersToo, Idempotent, Brief, Audited: null)
        { RespondsEarly = true, IsHarmless = true });
    public static readonly RpcRoute HealthList = Declare(
        new("/grpc.health.v1.Health/List", Nothing, Refusals, Local, LearnersToo, Idempotent, Brief, Audited: null)
        { RespondsEarly = true, IsHarmless = true });
    public static readonly RpcRoute HealthWatch = Declare(
        new("/grpc.health.v1.Health/Watch", Nothing, Refusals, Local, LearnersToo, Once, Coalesced, Audited: null)
        { RespondsEarly = true });

    public static readonly RpcRoute Reflection = Declare(
        new(
            "/grpc.reflection.v1.ServerReflection/ServerReflectionInfo",
            Nothing, Refusals, Local, LearnersToo, Once, LongLived, Audited: null)
        { RespondsEarly = true });

    public static readonly RpcRoute ReflectionAlpha = Declare(
        new(
            "/grpc.reflection.v1alpha.ServerReflection/ServerReflectionInfo",
            Nothing, Refusals, Local, LearnersToo, Once, LongLived, Audited: null)
        { RespondsEarly = true });

    public static IReadOnlyCollection<RpcRoute> All => ByPath.Values;

    /// <summary>For code that forwards the methods of a service descriptor.</summary>
    /// <exception cref="KeyNotFoundException">The method is not declared.</exception>
    public static RpcRoute Of(string service, string method) => ByPath[$"/{service}/{method}"];

    private static RpcRoute Declare(RpcRoute route)
    {
        ByPath.Add(route.Path, route);
        return route;
    }
}
