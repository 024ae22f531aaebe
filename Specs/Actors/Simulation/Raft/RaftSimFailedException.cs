namespace ActorEtcd.Specs.Actors.Simulation.Raft;

/// <summary>An invariant was violated. The message contains the seed and every member's state.</summary>
public sealed class RaftSimFailedException(string message) : Exception(message);
