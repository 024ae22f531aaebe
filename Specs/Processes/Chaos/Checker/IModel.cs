namespace ActorEtcd.Specs.Processes.Chaos.Checker;

/// <summary>The sequential specification of an object. States are immutable values.</summary>
internal interface IModel<TState, TOperation>
    where TState : notnull
{
    TState Initial { get; }

    /// <summary>Whether it leaves every state as it is.</summary>
    bool ChangesNothing(TOperation operation);

    /// <summary>
    /// The state after the operation; false when the operation cannot have had its response in this state. An operation
    /// whose outcome is unknown fits everywhere.
    /// </summary>
    bool TryApply(TState state, TOperation operation, bool isKnown, out TState next);
}
