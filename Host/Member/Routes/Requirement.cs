namespace ActorEtcd.Host.Member.Routes;

/// <summary>What a caller needs for a route while auth is enabled.</summary>
internal enum Requirement
{
    /// <summary>The root role.</summary>
    Root,

    /// <summary>Any user.</summary>
    User,

    /// <summary>A user with permission for what the request names. That is checked when it is applied, or where the data is read.</summary>
    Permission,

    /// <summary>Read permission for each watch. As in etcd the stream itself opens, so that a client can cancel or retry single watches.</summary>
    WatchPermission,

    /// <summary>v2's own permissions if v2 auth is enabled, and otherwise root.</summary>
    V2Permission,

    /// <summary>Root, or v2's root if v2 auth is enabled.</summary>
    V2Root,

    /// <summary>Root. While only v2 auth is enabled, v2's root.</summary>
    V2Membership,

    /// <summary>Whatever the RPC or route requires that the request is passed on to, with the caller's credentials.</summary>
    Delegated,

    /// <summary>Any user, as confirmed by the cluster. The dashboard may run in a process that does not know the users.</summary>
    Viewer,

    /// <summary>Access to a peer port, which peer certificates or the network restrict.</summary>
    Peer,

    /// <summary>Nothing. The page of access rules must list the route.</summary>
    Nothing,
}
