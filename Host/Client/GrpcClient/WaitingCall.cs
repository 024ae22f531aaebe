namespace ActorEtcd.Host.Client.GrpcClient;

/// <summary>A call that is waiting because the server's stream limit is reached.</summary>
internal sealed record WaitingCall(ClientCall Call, PendingSend? Request, bool EndStream);
