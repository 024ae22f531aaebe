using System.Buffers;
using ActorEtcd.Apply;
using ActorEtcd.Host.Member.Routes;
using ActorEtcd.Host.Server.Api.Grpc;
using ActorEtcd.Messages;
using ActorEtcd.Raft.Serving;
using ActorEtcd.Store;
using ActorEtcd.Wire;
using MemberListRequest = ActorEtcd.Host.Protos.Etcdserverpb.MemberListRequest;

namespace ActorEtcd.Host.Server.Api.Services;

/// <summary>The <see cref="RequestClass"/> of an RPC. This decodes the request, so a ready member skips it.</summary>
internal static class RequestClasses
{
    public static RequestClass Of(RpcRoute route, GrpcCall call)
    {
        try
        {
            var isRange = route == Rpcs.Range || route == Rpcs.RangeStream;
            return isRange ? ReadIf(!KvCodec.ReadRange(call.Request.ToArray()).Serializable)
                : route == Rpcs.Txn ? Of(KvService.DecodeTxn(call))
                : route == Rpcs.MemberList ? ReadIf(GrpcCall.Parse(MemberListRequest.Parser, call.Request).Linearizable)
                : route.Class;
        }
        catch (MalformedMessageException)
        {
            // The handler reports it.
            return RequestClass.Local;
        }
    }

    private static RequestClass Of(TxnRequest txn) => TxnReads.IsReadOnly(txn) ? ReadIf(!TxnReads.IsSerializable(txn))
        : AlarmGuard.TakesSpace(txn) ? RequestClass.Growth
        : RequestClass.Write;

    private static RequestClass ReadIf(bool isLinearizable) => isLinearizable ? RequestClass.Read : RequestClass.Local;
}
