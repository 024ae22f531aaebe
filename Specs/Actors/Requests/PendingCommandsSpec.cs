using ActorEtcd.Messages;
using ActorEtcd.Raft;
using ActorEtcd.Requests;
using Xunit;

namespace ActorEtcd.Specs.Actors.Requests;

public sealed class PendingCommandsSpec
{
    [Fact]
    public void Command_is_lost_only_if_it_was_proposed_in_a_term_that_has_ended()
    {
        var commands = new PendingCommands();
        for (var proposal = 0; proposal <= 3; proposal++)
        {
            var command = new PendingCommand((ulong)proposal, new byte[1]);
            commands.Add(command, TimeSpan.Zero, TimeSpan.FromSeconds(1)).Proposal = proposal;
        }

        commands.EndTerm(new TermEnded(Term: 4, LastProposal: 1));
        commands.EndTerm(new TermEnded(Term: 5, LastProposal: 2));

        Assert.Equal(1, commands.NextLost(appliedTerm: 5)!.Proposal);
        Assert.Null(commands.NextLost(appliedTerm: 5));
        Assert.Equal(2, commands.NextLost(appliedTerm: 6)!.Proposal);
        Assert.Null(commands.NextLost(appliedTerm: 6));
    }
}
