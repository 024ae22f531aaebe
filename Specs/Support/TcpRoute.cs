namespace ActorEtcd.Specs.Support;

/// <summary>The links that a connection through a <see cref="TcpProxy"/> uses, and the name of its client.</summary>
internal sealed record TcpRoute(string Client, TcpLink ToServer, TcpLink ToClient);
