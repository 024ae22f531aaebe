using ActorEtcd.Messages;
using ActorEtcd.Raft;

namespace ActorEtcd.Specs.Simulation.Cluster;

/// <summary>Figure 8 of the Raft paper: an entry of an older term reaches a quorum and is then overwritten. Random faults rarely produce it.</summary>
internal static class SimFigure8
{
    private static readonly TimeSpan StepTimeout = TimeSpan.FromSeconds(15);

    public static void Run(SimWorld world)
    {
        world.RunUntil(TimeSpan.FromSeconds(3));
        SimMember? first = null;
        SimMember? second = null;
        if (!Await(world, () => (first = LeaderAmong(world.Members)) is not null))
        {
            return;
        }

        // The first leader appends entries that no other member has, and so does its successor, at the same indexes.
        world.Network.Isolate(first!);
        for (int put = 0; put < 3; put++)
        {
            _ = world.Load.Call(first!, static node => node.AlarmAsync(new AlarmRequest(AlarmAction.Deactivate, MemberId.None, AlarmType.NoSpace)));
        }

        SimMember[] others = [.. world.Members.Where(member => member != first)];
        if (!Await(world, () => (second = others.FirstOrDefault(candidate => others.All(voter => HasVotedFor(voter, candidate)))) is not null))
        {
            return;
        }

        SimMember third = others.Single(member => member != second);
        world.Network.Cut(second!.Number, third.Number);
        if (!Await(world, () => second.Raft!.Role == RaftRole.Leader))
        {
            return;
        }

        long common = second.Raft!.Leading!.TermStartIndex - 1;
        world.Network.Heal();
        world.Network.Isolate(second);

        // The first leader returns and replicates one old entry, but not the entry of its new term.
        if (Await(world, () => first!.Raft!.Leading?.Find(third.Id)?.Match > common))
        {
            world.Network.Heal();
            world.Network.Isolate(first!);
            third.CrashNow();
            world.RunUntil(world.Now + SimMember.Heartbeat);
            if (!third.IsUp)
            {
                third.Start();
            }

            Await(world, () => LeaderAmong(others)?.Raft!.Term > first!.Raft!.Term);
        }
    }

    private static bool HasVotedFor(SimMember voter, SimMember candidate)
        => candidate.Raft is { Role: RaftRole.Candidate } election && (voter.Raft!.Term, voter.Raft.Vote) == (election.Term, candidate.Id);

    private static bool Await(SimWorld world, Func<bool> condition) => world.RunUntil(world.Now + StepTimeout, condition);

    private static SimMember? LeaderAmong(IEnumerable<SimMember> members)
        => members.FirstOrDefault(static member => member is { IsUp: true, Raft.Role: RaftRole.Leader });
}
