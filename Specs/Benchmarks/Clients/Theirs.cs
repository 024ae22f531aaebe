using dotnet_etcd;
using Etcdserverpb;
using Google.Protobuf;
using Grpc.Core;
using V3Lockpb;

namespace ActorEtcd.Specs.Benchmarks.Clients;

internal sealed class Theirs(string endpoint) : IContender
{
    private readonly EtcdClient _etcd = new(endpoint, configureChannelOptions: static channel =>
        (channel.Credentials, channel.MaxReceiveMessageSize) = (ChannelCredentials.Insecure, null));

    public Task PutAsync(string key, string value) => _etcd.PutAsync(key, value);

    public Task GetAsync(string key) => _etcd.GetAsync(key);

    public async Task<int> GetPrefixAsync(string prefix) => (await _etcd.GetRangeAsync(prefix)).Kvs.Count;

    // The server's lock service does the waiting. Nothing renews a lease or notices a loss.
    public async Task ContendAsync(string name, int turns, bool isFenced)
    {
        for (var leases = 0; leases < (isFenced ? turns : 1); leases++)
        {
            var lease = await _etcd.LeaseGrantAsync(new LeaseGrantRequest { TTL = 600 });
            for (var turn = 0; turn < (isFenced ? 1 : turns); turn++)
            {
                var held = await _etcd.LockAsync(
                    new LockRequest { Name = ByteString.CopyFromUtf8(name), Lease = lease.ID });
                await (isFenced
                    ? (Task)_etcd.GetAsync(new RangeRequest { Key = held.Key })
                    : _etcd.UnlockAsync(new UnlockRequest { Key = held.Key }));
            }

            await _etcd.LeaseRevokeAsync(new LeaseRevokeRequest { ID = lease.ID });
        }
    }

    public void Dispose() => _etcd.Dispose();
}
