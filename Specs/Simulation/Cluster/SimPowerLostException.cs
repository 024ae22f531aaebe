namespace ActorEtcd.Specs.Simulation.Cluster;

/// <summary>Power failed during a disk operation, so the caller never sees its result.</summary>
internal sealed class SimPowerLostException() : Exception("the power is lost");
