namespace ActorEtcd.Auth;

/// <summary>
/// A token provider that must know how long ago an entry can have been committed, since entries carry no time. Called by the request
/// batcher; must not block.
/// </summary>
internal interface ICommitObserver
{
    /// <summary>How often a member in contact with a quorum reports.</summary>
    TimeSpan Interval { get; }

    /// <summary>Every entry after <paramref name="index"/> was, or will be, committed less than <paramref name="age"/> before now.</summary>
    void CommittedAtMost(long index, TimeSpan age);
}
