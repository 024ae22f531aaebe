namespace ActorEtcd.Host.Server.Net.Http;

/// <summary>An HTTP request's body exceeds its client's share of the member's buffers. The response is 429.</summary>
internal sealed class OverBudgetException() : Exception(Client.Grpc.EtcdErrors.TooManyRequests.Message);
