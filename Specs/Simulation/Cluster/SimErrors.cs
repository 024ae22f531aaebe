using Akka.Actor;
using Akka.Event;

namespace ActorEtcd.Specs.Simulation.Cluster;

/// <summary>Receives logged errors. No simulated fault may cause one.</summary>
internal sealed class SimErrors(SimMember member) : MinimalActorRef
{
    public override ActorPath Path { get; } = new RootActorPath(Address.AllSystems) / "sim-errors";

    public override IActorRefProvider Provider => ((ExtendedActorSystem)member.System!).Provider;

    protected override void TellInternal(object message, IActorRef sender)
    {
        if (message is Error error && member.IsUp && !member.World.Operator.HasAffected(member)
            && member.Original is null
            && !member.Disk.IsRotten && !member.Disk.IsSuspect && !member.World.Force.IsLeftBehind(member))
        {
            member.World.Fail($"member {member.Number + 1} logs an error: {error.Message} {error.Cause}");
        }
    }
}
