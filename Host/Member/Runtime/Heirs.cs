namespace ActorEtcd.Host.Member.Runtime;

/// <summary>Who inherits a setting when <c>init</c> or <c>recover</c> derives settings from a member's.</summary>
[Flags]
internal enum Heirs
{
    None = 0,

    /// <summary>A member that is added to the cluster, or that replaces a lost one.</summary>
    NewMember = 1,

    /// <summary>The members of a standby of the cluster.</summary>
    Standby = 2,

    /// <summary>The same member in a recovered cluster that replaces the old one.</summary>
    Recovery = 4,

    /// <summary>The same member in a copy that runs beside the original. It gets no more than a recovery.</summary>
    Copy = 8,

    /// <summary>For what describes one member, such as its name or address.</summary>
    SameMember = Recovery | Copy,

    /// <summary>For what two clusters must not share, such as a backup or an arbiter.</summary>
    SameCluster = NewMember | Recovery,

    AllButStandby = NewMember | Recovery | Copy,

    All = NewMember | Standby | Recovery | Copy,
}
