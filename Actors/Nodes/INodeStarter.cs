namespace ActorEtcd.Nodes;

/// <summary>Receives the outcome of a node's start. Called on the root actor's thread; must not block.</summary>
internal interface INodeStarter
{
    /// <summary>The node's actors run; it may not serve yet. Called once.</summary>
    void Started(RunningNode node);

    /// <summary>The node has failed.</summary>
    /// <param name="reason">A message for the operator.</param>
    /// <param name="isCorruption">Whether the cause is corrupt data.</param>
    /// <returns>False if the start had already been reported.</returns>
    bool NotStarted(string reason, bool isCorruption);
}
