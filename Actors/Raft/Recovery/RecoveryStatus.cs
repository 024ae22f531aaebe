namespace ActorEtcd.Raft.Recovery;

/// <summary>What a member reports about itself to a peer in log recovery. The numbers are part of the wire format.</summary>
internal enum RecoveryStatus
{
    /// <summary>It has its log, and with it the latest term that it was in.</summary>
    Following = 0,

    /// <summary>It leads the term that it reports.</summary>
    Leading = 1,

    /// <summary>It is in log recovery too, and may have forgotten later terms.</summary>
    LogLost = 2,
}
