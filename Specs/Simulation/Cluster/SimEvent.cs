namespace ActorEtcd.Specs.Simulation.Cluster;

/// <summary>An event for one incarnation of a member (-1 for any), or a global event.</summary>
internal sealed record SimEvent(SimMember? Member, int RunNumber, Action Action);
