namespace ActorEtcd.Log;

/// <summary>The Akka.Persistence plug-ins that keep the log, by the paths of their configuration; empty for the actor system's default.</summary>
internal sealed record LogPlugins(string Journal, string Snapshots)
{
    public static readonly LogPlugins Default = new(string.Empty, string.Empty);
}
