namespace ActorEtcd.Members;

/// <summary>Whether this member counts towards the quorum, as Raft sees it. Thread-safe.</summary>
internal interface IQuorumStanding
{
    long CommitIndex { get; }

    /// <summary>Whether it holds an arbiter's record, and so is a quorum by itself.</summary>
    bool IsHolder { get; }

    /// <param name="committed">An index that is known to be committed, and that the member has had time to store.</param>
    /// <returns>Why the member does not count, as a phrase that follows its name; null if it does.</returns>
    string? ProblemAt(long committed);
}
