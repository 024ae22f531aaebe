using ActorEtcd.Concurrency;
using ActorEtcd.Messages;

namespace ActorEtcd.Host.Api.Backends;

/// <summary>The test kit's faults between an application and its store. Thread-safe.</summary>
internal interface IStoreFaults
{
    /// <summary>The error with which a watch ends in place of its next events, if any.</summary>
    EtcdError WatchEnd { get; }

    /// <summary>Sends a request, or fails it and may then send it later.</summary>
    ValueTask<OpResult> SendAsync(
        RequestOp request, Func<RequestOp, CancellationToken, ValueTask<OpResult>> send, CancellationToken stop);

    /// <summary>May fail the grant of a lease before it is sent.</summary>
    Task AdmitGrantAsync(CancellationToken stop);

    /// <summary>May fail a watch before it starts.</summary>
    Task AdmitWatchAsync(long fromRevision, CancellationToken stop);

    /// <summary>Runs a step of a persistent actor, or fails it before or after its effect.</summary>
    Task RunAsync(PersistenceStep kind, string persistenceId, Func<Task> run);

    /// <summary>Whether the reply to a write that has just been applied is lost.</summary>
    bool DropsReply();

    /// <summary>May hold back the reply to a request that has just succeeded.</summary>
    Task HoldReplyAsync(bool isRead, CancellationToken cancellationToken);

    /// <summary>Counts a failure, for the report of a schedule.</summary>
    void Count(StoreSetback setback);

    /// <summary>An actor persists, in a journal that gives up after this time.</summary>
    void Persists(TimeSpan timeout);

    /// <summary>The application renews this lease, which may be that of a lock.</summary>
    void Keeps(Session session);

    /// <summary>The application holds this lock or leads this election, for as long as the session is active.</summary>
    void Acquired(Bytes name, Session session);
}
