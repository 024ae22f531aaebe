namespace ActorEtcd.Host.Api.Backends;

/// <summary>What an application can notice of a fault.</summary>
internal enum StoreSetback
{
    FailedRequest,
    CancelledWatch,
    LostLease,
    FailedPersist,
    FailedSnapshot,
    FailedDeletion,
    FailedRecovery,
}
