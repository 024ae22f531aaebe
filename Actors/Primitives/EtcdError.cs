namespace ActorEtcd;

/// <summary>
/// The errors that clients see, named as in etcd's <c>api/v3rpc/rpctypes/error.go</c>. The server maps each to its gRPC code and text.
/// </summary>
public enum EtcdError
{
    None,
    EmptyKey,
    KeyNotFound,
    ValueProvided,
    LeaseProvided,
    TooManyOps,
    DuplicateKey,
    InvalidSortOption,
    Compacted,
    FutureRev,
    NoSpace,
    LeaseNotFound,
    LeaseExist,
    LeaseTTLTooLarge,
    WatchCanceled,
    MemberExist,
    PeerURLExist,
    MemberNotEnoughStarted,
    MemberBadURLs,
    MemberNotFound,
    MemberNotLearner,
    LearnerNotReady,
    TooManyLearners,
    ClusterIdMismatch,
    RequestTooLarge,
    TooManyRequests,
    RootUserNotExist,
    RootRoleNotExist,
    UserAlreadyExist,
    UserEmpty,
    UserNotFound,
    RoleAlreadyExist,
    RoleNotFound,
    RoleEmpty,
    AuthFailed,
    NoPasswordUser,
    PermissionNotGiven,
    PermissionDenied,
    RoleNotGranted,
    PermissionNotGranted,
    AuthNotEnabled,
    InvalidAuthToken,
    InvalidAuthMgmt,
    AuthOldRevision,
    VerifyOnly,
    NoLeader,
    NotLeader,
    LeaderChanged,
    NotCapable,
    Stopped,
    Timeout,
    TimeoutDueToLeaderFail,
    TimeoutDueToConnectionLost,
    TimeoutWaitAppliedIndex,
    Unhealthy,
    Corrupt,
    NotSupportedForLearner,
    BadLeaderTransferee,
    WrongDowngradeVersionFormat,
    InvalidDowngradeTargetVersion,
    ClusterVersionUnavailable,
    DowngradeInProcess,
    NoInflightDowngrade,
    UnknownMethod,

    /// <summary>The cluster follows another one and accepts no writes until it is promoted. Not in etcd.</summary>
    Standby,

    /// <summary>The cluster has not finished its first copy of the cluster that it follows. Not in etcd.</summary>
    StandbyLoading,

    /// <summary>A step of following or of a promotion does not apply to the standby's state. Not in etcd.</summary>
    StandbyConflict,

    /// <summary>The write would exceed the quota of a key prefix, and changed nothing. Not in etcd.</summary>
    PrefixQuotaExceeded,

    /// <summary>A standby could not catch up with its source for a linearizable read. Not in etcd.</summary>
    StandbyStale,
}
