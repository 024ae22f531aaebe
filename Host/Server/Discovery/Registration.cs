namespace ActorEtcd.Host.Server.Discovery;

/// <summary>A member's entry in the discovery service.</summary>
/// <param name="Id">The member ID, in hex.</param>
/// <param name="Text">Its name and peer URLs, as in <c>--initial-cluster</c>.</param>
/// <param name="CreatedAt">The create index or revision. The earliest registrations form the cluster.</param>
internal sealed record Registration(string Id, string Text, long CreatedAt);
