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
    private static readonly Route[] Growing = [Rpcs.Put, Rpcs.LeaseGrant, Rpcs.Lock, Rpcs.Campaign, Rpcs.Proclaim];

    private static readonly Route[] Reading = [Rpcs.LeaseTimeToLive, Rpcs.Leader, Rpcs.Alarm];

    // As in etcd, users and roles are read through the log.
    private static readonly Route[] Writing =
    [
        Rpcs.DeleteRange, Rpcs.Unlock, Rpcs.Resign,
        Rpcs.Authenticate, Rpcs.AuthStatus, Rpcs.UserGet, Rpcs.UserList, Rpcs.RoleGet, Rpcs.RoleList,
    ];

    public static RequestClass Of(Route route, GrpcCall call)
    {
        try
        {
            var isRange = route == Rpcs.Range || route == Rpcs.RangeStream;
            return isRange ? ReadIf(!KvCodec.ReadRange(call.Request.ToArray()).Serializable)
                : route == Rpcs.Txn ? Of(KvService.DecodeTxn(call))
                : route == Rpcs.MemberList ? ReadIf(GrpcCall.Parse(MemberListRequest.Parser, call.Request).Linearizable)
                : Growing.Contains(route) ? RequestClass.Growth
                : Reading.Contains(route) ? RequestClass.Read
                : Writing.Contains(route) || route.NeedsCurrentUsers ? RequestClass.Write
                : RequestClass.Local;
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
