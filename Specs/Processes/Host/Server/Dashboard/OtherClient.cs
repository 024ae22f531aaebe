using ActorEtcd.Host.Client.GrpcClient;
using ActorEtcd.Host.Protos.Etcdserverpb;
using ActorEtcd.Specs.Host.Support;
using ActorEtcd.Specs.Processes.Support;
using Google.Protobuf;

namespace ActorEtcd.Specs.Processes.Host.Server.Dashboard;

/// <summary>Reads and changes the store behind the back of a page.</summary>
internal sealed class OtherClient(EtcdChannel channel) : IAsyncDisposable
{
    public EtcdChannel Channel => channel;

    public static async Task<OtherClient> ConnectAsync(MemberProcess member, bool asRoot)
    {
        EtcdChannel channel = await member.ConnectAsync();
        channel.DefaultMetadata = asRoot ? await GuardedServer.LoginAsync(channel, "root", "root") : [];
        return new OtherClient(channel);
    }

    /// <returns>The revision.</returns>
    public async Task<long> PutAsync(string key, string value, long lease = 0)
    {
        var request = new PutRequest { Key = Bytes(key), Value = Bytes(value), Lease = lease };
        return (await channel.UntilDoneAsync(EtcdMethods.Put, request)).Header.Revision;
    }

    /// <summary>Grants a lease of an hour, and attaches empty keys to it.</summary>
    public async Task<long> GrantAsync(params string[] keys)
    {
        long lease = (await channel.UntilDoneAsync(EtcdMethods.LeaseGrant, new LeaseGrantRequest { TTL = 3600 })).ID;
        foreach (string key in keys)
        {
            await PutAsync(key, "", lease);
        }

        return lease;
    }

    /// <summary>Joins the queue of a lock with a new lease.</summary>
    public async Task<long> QueueAsync(string name)
    {
        long lease = await GrantAsync();
        await PutAsync($"{name}/{lease:x}", "", lease);
        return lease;
    }

    public Task RevokeAsync(long lease)
        => channel.UntilDoneAsync(EtcdMethods.LeaseRevoke, new LeaseRevokeRequest { ID = lease });

    /// <summary>Compacts at a new revision, so that every key's last change lies before it.</summary>
    public async Task CompactAsync() => await channel.OnceAsync(
        EtcdMethods.Compact,
        new CompactionRequest { Revision = await PutAsync("/compaction", "") },
        "etcdserver: mvcc: required revision has been compacted");

    public async Task<string?> ValueAsync(string key)
    {
        RangeResponse found = await channel.UntilDoneAsync(EtcdMethods.Range, new RangeRequest { Key = Bytes(key) });
        return found.Kvs.SingleOrDefault()?.Value.ToStringUtf8();
    }

    public ValueTask DisposeAsync() => channel.DisposeAsync();

    private static ByteString Bytes(string text) => ByteString.CopyFromUtf8(text);
}
