namespace ActorEtcd.TestKit;

/// <summary>Why an instance stopped without being killed or stopped by the test.</summary>
/// <param name="Reason">What stopped its host.</param>
/// <param name="Exception">
/// The failure of a hosted service, of the start or of the node. Null if there was none, as when it was downed.
/// </param>
public sealed record EtcdExit(string Reason, Exception? Exception);
