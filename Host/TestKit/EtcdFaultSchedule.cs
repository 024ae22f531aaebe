namespace ActorEtcd.TestKit;

/// <summary>The faults of <see cref="EtcdCluster.RunFaultsAsync"/>, and the test's checks between them.</summary>
public sealed class EtcdFaultSchedule
{
    /// <summary>The number of faults; 5 by default.</summary>
    public int Rounds { get; init; } = 5;

    /// <summary>The kinds of faults; all by default. Each occurs once before any is repeated.</summary>
    public IReadOnlyList<EtcdFault> Faults { get; init; } = Enum.GetValues<EtcdFault>();

    /// <summary>Takes the instances that a fault has hit, which lasts until this completes; 15 s by default.</summary>
    public Func<EtcdMember[], Task>? DuringFault { get; init; }

    /// <summary>Runs after each fault, once all instances run and the store serves them.</summary>
    public Func<Task>? AfterFault { get; init; }
}
