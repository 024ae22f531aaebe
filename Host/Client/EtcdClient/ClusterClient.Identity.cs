using ActorEtcd.Host.Client.Grpc;
using ActorEtcd.Host.Client.GrpcClient;
using ActorEtcd.Host.Protos.Etcdserverpb;
using Google.Protobuf;

namespace ActorEtcd.Host.Client.EtcdClient;

// An address that a member advertises may lead to another cluster: from another network, or once it is reassigned.
internal sealed partial class ClusterClient
{
    /// <exception cref="GrpcCallException">The endpoint's cluster did not respond. The channel is closed.</exception>
    private async Task CheckClusterAsync(
        GrpcChannel channel, ClientEndpoint endpoint, CancellationToken cancellationToken)
    {
        try
        {
            var header = await HeaderAsync(channel, cancellationToken).ConfigureAwait(false);
            if (header?.ClusterId != endpoint.ClusterId)
            {
                throw new GrpcCallException(
                    StatusCode.Unavailable,
                    $"{endpoint.Text} leads to another cluster; check the members' --advertise-client-urls");
            }
        }
        catch
        {
            await channel.DisposeAsync().ConfigureAwait(false);
            throw;
        }
    }

    // Sends no password or token, because the server may be a stranger's.
    private async Task<ResponseHeader?> HeaderAsync(GrpcChannel channel, CancellationToken cancellationToken)
    {
        KeyValuePair<string, string>[] metadata = [CallOutcomes.FailsOver, CallOutcomes.Probe];
        try
        {
            return (await channel
                .UnaryAsync(EtcdMethods.Txn, new TxnRequest(), DialTimeout, cancellationToken, metadata)
                .ConfigureAwait(false)).Header;
        }
        catch (GrpcCallException refusal)
            when (_options.User != null && refusal.Code is StatusCode.InvalidArgument or StatusCode.PermissionDenied)
        {
            // Anybody may open a watch stream, and the refusal of its watch has a header too.
            var watch = channel.Duplex(EtcdMethods.Watch, DialTimeout, cancellationToken, metadata);
            await using var closing = watch.ConfigureAwait(false);
            var create = new WatchCreateRequest { Key = ByteString.CopyFromUtf8("health") };
            await watch.WriteAsync(new WatchRequest { CreateRequest = create }).ConfigureAwait(false);
            return (await watch.ReadAsync(cancellationToken).ConfigureAwait(false)).Header;
        }
    }
}
