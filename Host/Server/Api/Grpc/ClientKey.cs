namespace ActorEtcd.Host.Server.Api.Grpc;

/// <summary>A feature of connections whose client has a verified certificate that names no user.</summary>
internal sealed record ClientKey(byte[] PublicKey);
