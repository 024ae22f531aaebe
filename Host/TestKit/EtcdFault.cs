namespace ActorEtcd.TestKit;

/// <summary>What <see cref="EtcdCluster.RunFaultsAsync"/> does to an instance.</summary>
public enum EtcdFault
{
    /// <summary>See <see cref="EtcdMember.KillAsync"/>.</summary>
    Kill,

    /// <summary>See <see cref="EtcdMember.StopAsync"/>.</summary>
    Stop,

    /// <summary>See <see cref="EtcdMember.Pause"/>.</summary>
    Pause,

    /// <summary>See <see cref="EtcdCluster.Partition"/>.</summary>
    Partition,

    /// <summary>See <see cref="EtcdMember.WipeAsync"/>. Only a kill for a client, or below three members.</summary>
    Wipe,

    /// <summary>See <see cref="EtcdCluster.Cut"/>. It hits two instances.</summary>
    Cut,

    /// <summary>See <see cref="EtcdMember.DropReplies"/>. It hits all instances.</summary>
    DropReplies,

    /// <summary>See <see cref="EtcdMember.CancelWatches"/>. It hits all instances.</summary>
    CancelWatches,

    /// <summary>See <see cref="EtcdCluster.Delay"/>. It adds 50 ms to all links, so that requests overlap.</summary>
    Delay,
}
