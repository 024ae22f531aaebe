using ActorEtcd.Raft;

namespace ActorEtcd.Specs.Actors.Simulation.Raft;

/// <summary>The members actor's probes, over the simulated network.</summary>
internal sealed class RaftSimProbes(RaftSimWorld world)
{
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(500);

    public void Start(int member)
    {
        if (world.Settings.HasProbes)
        {
            world.After(Interval * world.Random.NextDouble(), member, () => Probe(member));
        }
    }

    private void Probe(int from)
    {
        var member = world.Members[from];
        member.Step(static (s, _) => RaftCore.CheckHealth(s));
        foreach (var peer in member.Group.Members.Remove(member.Id))
        {
            var to = (int)peer.Value - 1;
            world.Send(from, to, () => world.Send(to, from, () => member.Step((s, _) => RaftCore.PeerResponded(s, peer))));
        }

        world.After(Interval, from, () => Probe(from));
    }
}
