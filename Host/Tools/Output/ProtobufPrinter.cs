using ActorEtcd.Host.Client.EtcdClient;
using ActorEtcd.Host.Protos.Etcdserverpb;
using Google.Protobuf;

namespace ActorEtcd.Host.Tools.Output;

/// <summary>The "protobuf" format: the encoded response.</summary>
internal sealed class ProtobufPrinter(PrinterOptions options) : CtlPrinter("protobuf", options)
{
    public override void Print(object response, params string[] details)
    {
        IMessage message = response switch
        {
            // etcdctl wraps these in clientv3 types, of which 3.4 can encode only the header.
            LeaseGrantResponse grant => grant.Header,
            LeaseKeepAliveResponse keepAlive => keepAlive.Header,
            LeaseTimeToLiveResponse timeToLive => timeToLive.Header,
            LeaseLeasesResponse leases => leases.Header,
            LeaseRevokeResponse => throw new CtlException(CtlExit.BadFeature, "marshal unsupported for type clientv3.LeaseRevokeResponse"),
            MemberPromoteResponse when Version.Minor < 5 => throw Unsupported(),
            WatchResponse watch => Plain(watch),
            IMessage other => other,
            _ => throw Unsupported(),
        };
        Out.Write(message.ToByteArray());
    }

    private static WatchResponse Plain(WatchResponse watch)
    {
        var plain = watch.Clone();
        plain.WatchId = 0;
        plain.CancelReason = "";
        plain.Fragment = false;
        return plain;
    }
}
