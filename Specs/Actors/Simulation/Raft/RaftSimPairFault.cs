namespace ActorEtcd.Specs.Actors.Simulation.Raft;

/// <summary>What happens to a member of a pair, or to the arbiter.</summary>
public enum RaftSimPairFault
{
    /// <summary>The process ends, which its peers notice at once.</summary>
    Kill,
    PowerLoss,
    Pause,

    /// <summary>The member reaches neither its peers nor the arbiter.</summary>
    Unplug,
    CutLink,
    CutInbound,
    CutOutbound,
    HungDisk,
    Wipe,

    /// <summary>The member starts from a copy of an earlier launch and epoch, and reaches only the arbiter.</summary>
    OlderCopy,
    Transfer,
    ArbiterCutOff,
    ArbiterDown,
    ArbiterSlow,
    RecordLost,
    SlowApply,
    NoSetting,
    OtherArbiter,
    Removal,
    Learner,
    Growth,

    /// <summary>A change of the voters is committed, and the member list refuses it.</summary>
    RefusedChange,
}
