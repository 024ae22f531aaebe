namespace ActorEtcd.Specs.Processes.Chaos;

/// <summary>The outcome of a request, and its response if there was one.</summary>
internal readonly record struct CallResult<T>(Outcome Outcome, T? Value)
    where T : class
{
    public bool MayHaveHappened => Outcome != Outcome.Failed;
}
