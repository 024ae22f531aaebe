using ActorEtcd.Concurrency;

namespace ActorEtcd.Host.Member.Api;

/// <summary>The test kit's faults between an application and its store. Thread-safe.</summary>
internal interface IStoreFaults
{
    /// <summary>Whether a watch ends in place of its next events, as if they had been compacted.</summary>
    bool CancelsWatches { get; }

    /// <summary>Whether the reply to a write that has just been applied is lost.</summary>
    bool DropsReply();

    /// <summary>The application holds this lock or leads this election, for as long as the session is active.</summary>
    void Acquired(Bytes name, Session session);
}
