using ActorEtcd.Members;
using ActorEtcd.Raft.Serving;
using ActorEtcd.Raft.Shell;

namespace ActorEtcd.Raft.Health;

/// <summary>
/// The one definition of a member that counts towards the quorum: it is connected, it is not recovering, and it has caught up. Each
/// member judges itself when it is asked, so a response also shows the connection. Membership changes, the promotion of learners and
/// <c>safe-to-stop</c> rely on it.
/// </summary>
internal sealed class QuorumStanding(RaftStatusHolder status) : IQuorumStanding
{
    public const string Recovering = "is recovering its log";
    public const string Starting = "is starting";
    public const string Lagging = "has not caught up with a leader";

    public long CommitIndex => status.Current.CommitIndex;

    public bool IsHolder => status.Pair.Current.IsHolder;

    public string? ProblemAt(long committed) => status.Serving.State switch
    {
        ServingState.Recovering => Recovering,
        not ServingState.Serving => Starting,
        _ => status.Current.DurableIndex < committed ? Lagging : null,
    };
}
