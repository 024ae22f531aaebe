namespace ActorEtcd.Host.Client.GrpcClient;

/// <summary>A call that is waiting because the server's stream limit is reached, with its encoded timeout and metadata.</summary>
internal sealed record WaitingCall(ClientCall Call, byte[] Literals);
