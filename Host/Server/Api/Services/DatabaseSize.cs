using ActorEtcd.Apply;
using ActorEtcd.Client;
using ActorEtcd.Store;

namespace ActorEtcd.Host.Server.Api.Services;

/// <summary>The equivalent of etcd's database size, which counts members, alarms, users and roles as well as keys.</summary>
internal static class DatabaseSize
{
    public static StoreSize Of(EtcdNode node)
    {
        var rest = new ReplicatedState(node.Members, [], node.Alarms) { Auth = node.Auth, Versions = node.Versions };
        var bytes = ReplicatedStateCodec.Encode(rest).Length;
        var keys = node.View.Size;
        return new StoreSize(keys.TotalBytes + bytes, keys.LiveBytes + bytes);
    }
}
