namespace ActorEtcd.Raft.Arbiter;

/// <summary>What a follower tells the leader about its arbiter. The numbers are part of the wire format.</summary>
internal enum ArbiterReport
{
    NotConfigured = 0,

    /// <summary>Its last call failed, or did not find an open record that admits it.</summary>
    Blocked = 1,

    Ready = 2,
}
