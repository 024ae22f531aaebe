using ActorEtcd.Log;
using ActorEtcd.Raft;
using Xunit;
using static ActorEtcd.Specs.Actors.Raft.CoreMember;

namespace ActorEtcd.Specs.Actors.Raft;

public sealed class ProposalBatchesSpec
{
    /// <summary>The bound is the size of two entries with four bytes in all. A bar separates the messages.</summary>
    [Theory]
    [InlineData("a")]
    [InlineData("aa bb|cc")]
    [InlineData("aa b c|dd ee|f")]
    [InlineData("a bbbbbb|c d")]
    public void Proposals_of_a_follower_are_split_after_the_one_that_reaches_the_bound(string batches)
    {
        var member = new CoreMember(adjust: static s => s with { AppendBytesMax = (2 * LogEntry.OverheadBytes) + 4 });
        member.Receive(new PeerMessage.Heartbeat(Second, Me, 1, 0, 0, 0)).Propose(batches.Split(' ', '|'));

        var sent = member.Sent<PeerMessage.ForwardProposals>().Select(static message =>
            string.Join(' ', message.Payloads.Select(static text => System.Text.Encoding.UTF8.GetString(text.Span))));
        Assert.Equal(batches, string.Join('|', sent));
    }
}
