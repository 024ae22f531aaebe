using ActorEtcd.Raft;

namespace ActorEtcd.Members;

/// <summary>
/// The one definition of a member that counts towards the quorum: it is connected, it is not recovering, and it has caught up. Each
/// member judges itself when it is asked, so a response also shows the connection. Membership changes, the promotion of learners and
/// <c>safe-to-stop</c> rely on it.
/// </summary>
internal static class QuorumStanding
{
    public const string Recovering = "is recovering its log";
    public const string Starting = "is starting";
    public const string Lagging = "has not caught up with a leader";

    /// <param name="status">The member's Raft status.</param>
    /// <param name="committed">An index that is known to be committed, and that the member has had time to store.</param>
    /// <returns>Why the member does not count, as a phrase that follows its name; null if it does.</returns>
    public static string? ProblemOf(RaftStatusHolder status, long committed) => status.Serving.State switch
    {
        ServingState.Recovering => Recovering,
        not ServingState.Serving => Starting,
        _ => status.Current.DurableIndex < committed ? Lagging : null,
    };
}
