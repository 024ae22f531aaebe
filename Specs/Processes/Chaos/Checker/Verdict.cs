namespace ActorEtcd.Specs.Processes.Chaos.Checker;

internal enum Verdict
{
    Linearizable,
    NotLinearizable,

    /// <summary>The search timed out.</summary>
    Undecided,
}
