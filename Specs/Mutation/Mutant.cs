namespace ActorEtcd.Specs.Mutation;

internal enum Outcome { Pending, Killed, Crashed, TimedOut, Survived, Uncovered }

/// <summary>One changed instruction. Its id stays the same until its statement is edited.</summary>
internal sealed record Mutant(string Id, Area Area, string Description)
{
    public Outcome Outcome { get; set; }

    public string Detail { get; set; } = "";

    public bool IsDetected => Outcome is Outcome.Killed or Outcome.Crashed or Outcome.TimedOut;
}
