namespace ActorEtcd.Host.Member.Hosting.Formation;

/// <summary>An instance's next request to the store.</summary>
internal closed record FormationStep
{
    /// <param name="Rival">A responding instance that this one waits to join, or cannot yield to.</param>
    /// <param name="Silent">Otherwise, an instance that may still run, and keeps this one from forming.</param>
    public sealed record Write(InstanceEntry Entry, InstanceEntry? Rival = null, InstanceEntry? Silent = null)
        : FormationStep;

    /// <summary>Writes unless any entry has changed. The instance may then form a cluster.</summary>
    public sealed record Claim(InstanceEntry Entry) : FormationStep;

    /// <summary>Writes unless any entry has changed or the winner's is gone. The instance must then stop.</summary>
    public sealed record Yield(InstanceEntry Entry, InstanceEntry Winner) : FormationStep;

    /// <summary>Deletes another instance's entry, unless that has changed.</summary>
    public sealed record Delete(InstanceEntry Entry) : FormationStep;
}
