using static ActorEtcd.Host.Member.Routes.Auditing;
using static ActorEtcd.Host.Member.Routes.Requirement;

namespace ActorEtcd.Host.Member.Routes;

/// <summary>Every RPC of a member, with what it requires. The JSON gateway, the dashboard and the gRPC proxy call the same ones.</summary>
internal static class Rpcs
{
    // Static fields are initialized in order, so this one must come first.
    private static readonly Dictionary<string, Route> ByPath = [];

    public static readonly Route Range = Declare(new("/etcdserverpb.KV/Range", Permission));
    public static readonly Route RangeStream = Declare(new("/etcdserverpb.KV/RangeStream", Permission));
    public static readonly Route Put = Declare(new("/etcdserverpb.KV/Put", Permission, Writes));
    public static readonly Route DeleteRange = Declare(new("/etcdserverpb.KV/DeleteRange", Permission, Writes));
    public static readonly Route Txn = Declare(new("/etcdserverpb.KV/Txn", Permission, Writes));
    public static readonly Route Compact = Declare(new("/etcdserverpb.KV/Compact", Root, Writes) { WritesConditionally = true });

    public static readonly Route Watch = Declare(new("/etcdserverpb.Watch/Watch", WatchPermission));

    public static readonly Route LeaseGrant = Declare(new("/etcdserverpb.Lease/LeaseGrant", User, Writes) { WritesConditionally = true });
    public static readonly Route LeaseRevoke = Declare(new("/etcdserverpb.Lease/LeaseRevoke", Permission, Writes) { WritesConditionally = true });
    public static readonly Route LeaseKeepAlive = Declare(new("/etcdserverpb.Lease/LeaseKeepAlive", Permission));
    public static readonly Route LeaseTimeToLive = Declare(new("/etcdserverpb.Lease/LeaseTimeToLive", Permission));
    public static readonly Route LeaseLeases = Declare(new("/etcdserverpb.Lease/LeaseLeases", Permission));

    public static readonly Route MemberList = Declare(new("/etcdserverpb.Cluster/MemberList", User));
    public static readonly Route MemberAdd = Declare(new("/etcdserverpb.Cluster/MemberAdd", Root, Administration));
    public static readonly Route MemberRemove = Declare(new("/etcdserverpb.Cluster/MemberRemove", Root, Administration));
    public static readonly Route MemberUpdate = Declare(new("/etcdserverpb.Cluster/MemberUpdate", Root, Administration));
    public static readonly Route MemberPromote = Declare(new("/etcdserverpb.Cluster/MemberPromote", Root, Administration));

    public static readonly Route Status = Declare(new("/etcdserverpb.Maintenance/Status", User) { RespondsEarly = true });
    public static readonly Route Alarm = Declare(new("/etcdserverpb.Maintenance/Alarm", Root, Writes) { ReadRequires = User, WritesConditionally = true });
    public static readonly Route Hash = Declare(new("/etcdserverpb.Maintenance/Hash", Root));
    public static readonly Route HashKv = Declare(new("/etcdserverpb.Maintenance/HashKV", Root));
    public static readonly Route Defragment = Declare(new("/etcdserverpb.Maintenance/Defragment", Root, Writes));
    public static readonly Route Snapshot = Declare(new("/etcdserverpb.Maintenance/Snapshot", Root, Writes));
    public static readonly Route MoveLeader = Declare(new("/etcdserverpb.Maintenance/MoveLeader", Root, Writes));
    public static readonly Route Downgrade = Declare(new("/etcdserverpb.Maintenance/Downgrade", Root, Writes) { WritesConditionally = true });

    public static readonly Route Authenticate = Declare(new("/etcdserverpb.Auth/Authenticate", Nothing, Login));
    public static readonly Route AuthStatus = Declare(new("/etcdserverpb.Auth/AuthStatus", Nothing));
    public static readonly Route UserGet = Declare(new("/etcdserverpb.Auth/UserGet", Permission));
    public static readonly Route RoleGet = Declare(new("/etcdserverpb.Auth/RoleGet", Permission));
    public static readonly Route UserList = Declare(new("/etcdserverpb.Auth/UserList", Root));
    public static readonly Route RoleList = Declare(new("/etcdserverpb.Auth/RoleList", Root));
    public static readonly Route AuthEnable = Declare(new("/etcdserverpb.Auth/AuthEnable", Root, Administration) { WritesConditionally = true });
    public static readonly Route AuthDisable = Declare(new("/etcdserverpb.Auth/AuthDisable", Root, Administration) { WritesConditionally = true });
    public static readonly Route UserAdd = Declare(new("/etcdserverpb.Auth/UserAdd", Root, Administration) { WritesConditionally = true });
    public static readonly Route UserDelete = Declare(new("/etcdserverpb.Auth/UserDelete", Root, Administration) { WritesConditionally = true });
    public static readonly Route UserChangePassword = Declare(new("/etcdserverpb.Auth/UserChangePassword", Root, Administration) { WritesConditionally = true });
    public static readonly Route UserGrantRole = Declare(new("/etcdserverpb.Auth/UserGrantRole", Root, Administration) { WritesConditionally = true });
    public static readonly Route UserRevokeRole = Declare(new("/etcdserverpb.Auth/UserRevokeRole", Root, Administration) { WritesConditionally = true });
    public static readonly Route RoleAdd = Declare(new("/etcdserverpb.Auth/RoleAdd", Root, Administration) { WritesConditionally = true });
    public static readonly Route RoleDelete = Declare(new("/etcdserverpb.Auth/RoleDelete", Root, Administration) { WritesConditionally = true });
    public static readonly Route RoleGrantPermission = Declare(new("/etcdserverpb.Auth/RoleGrantPermission", Root, Administration) { WritesConditionally = true });
    public static readonly Route RoleRevokePermission = Declare(new("/etcdserverpb.Auth/RoleRevokePermission", Root, Administration) { WritesConditionally = true });

    public static readonly Route Lock = Declare(new("/v3lockpb.Lock/Lock", Permission, Writes) { WritesConditionally = true });
    public static readonly Route Unlock = Declare(new("/v3lockpb.Lock/Unlock", Permission, Writes));

    public static readonly Route Campaign = Declare(new("/v3electionpb.Election/Campaign", Permission, Writes) { WritesConditionally = true });
    public static readonly Route Proclaim = Declare(new("/v3electionpb.Election/Proclaim", Permission, Writes) { WritesConditionally = true });
    public static readonly Route Resign = Declare(new("/v3electionpb.Election/Resign", Permission, Writes));
    public static readonly Route Leader = Declare(new("/v3electionpb.Election/Leader", Permission));
    public static readonly Route Observe = Declare(new("/v3electionpb.Election/Observe", Permission));

    public static readonly Route UsageTop = Declare(new("/actoretcdpb.Usage/Top", Root));

    public static readonly Route QuotaList = Declare(new("/actoretcdpb.Quota/QuotaList", Root));
    public static readonly Route QuotaSet = Declare(new("/actoretcdpb.Quota/QuotaSet", Root, Administration) { NeedsCurrentUsers = true });
    public static readonly Route QuotaDelete = Declare(new("/actoretcdpb.Quota/QuotaDelete", Root, Administration) { NeedsCurrentUsers = true });

    public static readonly Route StandbyStatus = Declare(new("/actoretcdpb.Standby/Status", Root) { RespondsEarly = true });
    public static readonly Route StandbyPromote = Declare(new("/actoretcdpb.Standby/Promote", Root, Administration) { NeedsCurrentUsers = true });
    public static readonly Route StandbyAbort = Declare(new("/actoretcdpb.Standby/Abort", Root, Administration) { NeedsCurrentUsers = true });
    public static readonly Route StandbyDetach = Declare(new("/actoretcdpb.Standby/Detach", Root, Administration) { NeedsCurrentUsers = true });

    public static readonly Route HealthCheck = Declare(new("/grpc.health.v1.Health/Check", Nothing) { RespondsEarly = true });
    public static readonly Route HealthList = Declare(new("/grpc.health.v1.Health/List", Nothing) { RespondsEarly = true });
    public static readonly Route HealthWatch = Declare(new("/grpc.health.v1.Health/Watch", Nothing) { RespondsEarly = true });

    public static readonly Route Reflection = Declare(new("/grpc.reflection.v1.ServerReflection/ServerReflectionInfo", Nothing) { RespondsEarly = true });

    public static readonly Route ReflectionAlpha = Declare(new("/grpc.reflection.v1alpha.ServerReflection/ServerReflectionInfo", Nothing) { RespondsEarly = true });

    public static IReadOnlyCollection<Route> All => ByPath.Values;

    /// <summary>For code that forwards the methods of a service descriptor.</summary>
    /// <exception cref="KeyNotFoundException">The method is not declared.</exception>
    public static Route Of(string service, string method) => ByPath[$"/{service}/{method}"];

    private static Route Declare(Route route)
    {
        ByPath.Add(route.Path, route);
        return route;
    }
}
