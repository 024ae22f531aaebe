using ActorEtcd.Persistence.Journal;

namespace ActorEtcd.Specs.Simulation.Cluster;

/// <summary>Power loss is the only simulated disk fault that may make the log fail.</summary>
internal sealed class SimFatalHandler(SimMember member) : IFatalHandler
{
    public void Fatal(string message, Exception cause)
    {
        if (cause is not SimPowerLostException)
        {
            member.World.Fail($"member {member.Number + 1}: {message}: {cause}");
        }
    }
}
