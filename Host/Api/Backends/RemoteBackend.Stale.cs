using ActorEtcd.Host.Client.EtcdClient;
using ActorEtcd.Host.Client.GrpcClient;
using ActorEtcd.Messages;
using Rpc = ActorEtcd.Host.Protos.Etcdserverpb;

namespace ActorEtcd.Host.Api.Backends;

// Reads without a quorum, on separate connections, because the shared one leaves each member that has no leader.
internal sealed partial class RemoteBackend
{
    private static readonly TimeSpan StaleTimeout = TimeSpan.FromSeconds(2);

    /// <returns>The newest of the members' serializable reads; null if none responds.</returns>
    public async Task<RangeResult?> ReadStaleAsync(RangeRequest range)
    {
        var request = KvMapping.MessageOf(range, Rpc.RangeRequest.Parser);
        request.Serializable = true;
        var results = await Task.WhenAll(_client.Endpoints.Select(ReadAtAsync)).ConfigureAwait(false);
        return results.MaxBy(static result => result?.Revision);

        async Task<RangeResult?> ReadAtAsync(ClientEndpoint endpoint)
        {
            try
            {
                await using var member = await _client.ForAsync(endpoint).ConfigureAwait(false);
                var response = await member.CallAsync(EtcdMethods.Range, request, StaleTimeout).ConfigureAwait(false);
                return (RangeResult)KvMapping.ResultOf(range, response);
            }
            catch (Exception failure) when (failure is not OutOfMemoryException)
            {
                // The probe reports why.
                return null;
            }
        }
    }
}
