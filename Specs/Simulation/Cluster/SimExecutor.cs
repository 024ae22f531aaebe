using Akka.Dispatch;

namespace ActorEtcd.Specs.Simulation.Cluster;

/// <summary>Gives every turn of every actor to the simulation, which decides when it runs.</summary>
internal sealed class SimExecutor(string id, SimMember member, int runNumber) : ExecutorService(id)
{
    private readonly bool _isDisk = id == SimConfig.DiskDispatcher;

    public override void Execute(IRunnable run)
    {
        string actor = run is Mailbox { MessageQueue: SimMessageQueue queue } ? queue.Owner : string.Empty;
        member.World.Start(actor, () =>
        {
            if (_isDisk)
            {
                member.After(runNumber, member.World.DiskTurn(), run.Run);
            }
            else
            {
                member.Ready(runNumber, run.Run);
            }
        });
    }

    public override void Shutdown()
    {
    }
}
