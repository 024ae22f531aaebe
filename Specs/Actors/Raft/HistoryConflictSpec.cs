using ActorEtcd.Raft.Recovery;
using Xunit;

namespace ActorEtcd.Specs.Actors.Raft;

/// <summary>What a member reports to the operator when its directory conflicts with a peer's record.</summary>
public sealed class HistoryConflictSpec
{
    [Fact]
    public void Reason_names_both_causes_and_the_harmless_action_first() => Assert.Matches(
        "old disk.*restored.*move the data directory away.*Only to discard the cluster's data",
        new HistoryConflict(new MemberId(2), IsForked: false).Reason);
}
