namespace ActorEtcd.Host.Member.Lifecycle;

/// <summary>The member does not start and has not changed its data. The message names the cause and the next command.</summary>
internal class StartRefusedException(string message) : Exception(message)
{
    /// <inheritdoc cref="StartDecision.Refuse.IsOtherCluster"/>
    public bool IsOtherCluster { get; init; }
}
