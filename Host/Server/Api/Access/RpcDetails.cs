using System.Buffers;
using ActorEtcd.Host.Client.Grpc;
using ActorEtcd.Host.Member.Routes;
using ActorEtcd.Host.Protos.Actoretcdpb;
using ActorEtcd.Host.Server.Api.Auth;
using ActorEtcd.Host.Server.Api.Grpc;
using ActorEtcd.Host.Server.Observability.Audit;
using ActorEtcd.Messages;
using ActorEtcd.Wire;
using Google.Protobuf;
using Election = ActorEtcd.Host.Protos.V3electionpb;
using Etcd = ActorEtcd.Host.Protos.Etcdserverpb;
using Locks = ActorEtcd.Host.Protos.V3lockpb;

namespace ActorEtcd.Host.Server.Api.Access;

/// <summary>Picks what an audit record says about an RPC. Fields are named one by one, so that no value or password can slip in.</summary>
internal static class RpcDetails
{
    /// <summary>A transaction that failed may be invalid, so it is decoded only up to this size.</summary>
    private const int FailedTxnItemsMax = 1024;

    /// <summary>A list of empty URLs decodes to many times its size.</summary>
    private const int UrlBytesMax = 4096;

    /// <summary>For the requests that their handlers release. The others are decoded afterwards, and only if they are recorded.</summary>
    public static void AddRequest(AuditRecord record, RpcRoute route, GrpcCall call)
    {
        var hasLongUrls = (route == Rpcs.MemberAdd || route == Rpcs.MemberUpdate) && call.Request.Length > UrlBytesMax;
        try
        {
            if (call.Method.HasOneRequest && route.Audited is { } parser && !hasLongUrls)
            {
                Add(record, parser.WithDiscardUnknownFields(true).ParseFrom(call.Request));
            }
        }
        catch (InvalidProtocolBufferException)
        {
            // The handler reports it.
        }
    }

    public static void AddFailure(AuditRecord record, Exception failure)
    {
        var status = failure switch
        {
            GrpcStatusException known => known.Status,
            EtcdException known => EtcdErrors.Of(known),
            OperationCanceledException or IOException => GrpcStatus.Canceled,
            _ => new GrpcStatus(StatusCode.Internal, "internal error"),
        };
        record.Error = status.Message;
        record.Outcome = record.Outcome != AuditOutcome.Ok ? record.Outcome
            : Refusals.Includes(status.Message) ? AuditOutcome.Refused
            : CallOutcomes.IsUnknown(status) ? AuditOutcome.Unknown
            : AuditOutcome.Failed;
    }

    /// <returns>False for a transaction that is known to have written nothing.</returns>
    public static bool AddResult(AuditRecord record, GrpcCall call)
    {
        if (record.Response is OpResult result)
        {
            record.Revision = result.Revision;
        }
        else if (record.Response is IMessage response)
        {
            record.Revision = (response.Descriptor.FindFieldByName("header")?.Accessor.GetValue(response) as Etcd.ResponseHeader)?.Revision ?? 0;
            Add(record, response);
        }

        if (KvRequestOf(call, isValid: record.Outcome is AuditOutcome.Ok or AuditOutcome.Unknown) is not { } request)
        {
            record.IsTruncated = call.Method.Name == nameof(Rpcs.Txn);
            return true;
        }

        Add(record, request, record.Response as OpResult);
        return record.Keys.Count > 0;
    }

    private static RequestOp? KvRequestOf(GrpcCall call, bool isValid)
    {
        try
        {
            return call.Method.Name switch
            {
                nameof(Rpcs.Put) => KvCodec.ReadPut(call.Request.ToArray()),
                nameof(Rpcs.DeleteRange) => KvCodec.ReadDeleteRange(call.Request.ToArray()),
                nameof(Rpcs.Range) => KvCodec.ReadRange(call.Request.ToArray()),
                nameof(Rpcs.Txn) when call.Request.ToArray() is var bytes && (isValid || KvCodec.CountTxnItems(bytes) <= FailedTxnItemsMax) => KvCodec.ReadTxn(bytes),
                _ => null,
            };
        }
        catch (MalformedMessageException)
        {
            return null;
        }
    }

    // Of a transaction that ran, the writes that took place. Of one that did not, all its writes, and its reads too if it was refused.
    private static void Add(AuditRecord record, RequestOp operation, OpResult? result)
    {
        var isRefused = record.Outcome == AuditOutcome.Refused;
        switch (operation)
        {
            case PutRequest put: record.Keys.Add(new("put", put.Key, Lease: put.Lease.Value)); break;
            case DeleteRangeRequest delete: record.Keys.Add(new("delete", delete.Key, delete.RangeEnd)); break;
            case RangeRequest range when isRefused: record.Keys.Add(new("get", range.Key, range.RangeEnd)); break;
            case TxnRequest txn when result is TxnResult ran:
                var branch = ran.Succeeded ? txn.Success : txn.Failure;
                for (var index = 0; index < branch.Length; index++)
                {
                    Add(record, branch[index], ran.Responses.ElementAtOrDefault(index));
                }

                break;
            case TxnRequest txn:
                record.Keys.AddRange(txn.Compares.Where(_ => isRefused).Select(static compare => new AuditKey("compare", compare.Key, compare.RangeEnd)));
                foreach (var inner in txn.Success.Concat(txn.Failure))
                {
                    Add(record, inner, result: null);
                }

                break;
            default: break;
        }
    }

    private static void Add(AuditRecord record, IMessage message)
    {
        var (keys, details) = (record.Keys, record.Details);
        switch (message)
        {
            case Etcd.RangeRequest range: keys.Add(new("get", range.Key.Memory, range.RangeEnd.Memory)); break;
            case Etcd.CompactionRequest compaction: details.Add(("compact_revision", compaction.Revision)); break;
            case Etcd.LeaseGrantRequest grant: details.Add(("ttl", grant.TTL)); break;
            case Etcd.LeaseGrantResponse granted: details.Add(("lease", AuditRecord.Hex((ulong)granted.ID))); break;
            case Etcd.LeaseRevokeRequest revoke: details.Add(("lease", AuditRecord.Hex((ulong)revoke.ID))); break;
            case Etcd.MemberAddRequest add: details.AddRange(("peer_urls", add.PeerURLs), ("learner", add.IsLearner)); break;
            case Etcd.MemberAddResponse added: details.Add(("member_id", AuditRecord.Hex(added.Member.ID))); break;
            case Etcd.MemberUpdateRequest update: details.AddRange(("member_id", AuditRecord.Hex(update.ID)), ("peer_urls", update.PeerURLs)); break;
            case Etcd.MemberRemoveRequest remove: details.Add(("member_id", AuditRecord.Hex(remove.ID))); break;
            case Etcd.MemberPromoteRequest promote: details.Add(("member_id", AuditRecord.Hex(promote.ID))); break;
            case Etcd.MoveLeaderRequest move: details.Add(("member_id", AuditRecord.Hex(move.TargetID))); break;
            case Etcd.AlarmRequest alarm: details.AddRange(("action", alarm.Action.ToString()), ("alarm", alarm.Alarm.ToString())); break;
            case Etcd.DowngradeRequest downgrade: details.Add(("action", downgrade.Action.ToString())); break;
            case Etcd.AuthenticateRequest login: record.User = WithoutPassword(login.Name); break;
            case Etcd.AuthUserAddRequest add: details.Add(("target_user", add.Name)); break;
            case Etcd.AuthUserDeleteRequest delete: details.Add(("target_user", delete.Name)); break;
            case Etcd.AuthUserChangePasswordRequest change: details.Add(("target_user", change.Name)); break;
            case Etcd.AuthUserGrantRoleRequest grant: details.AddRange(("target_user", grant.User), ("role", grant.Role)); break;
            case Etcd.AuthUserRevokeRoleRequest revoke: details.AddRange(("target_user", revoke.Name), ("role", revoke.Role)); break;
            case Etcd.AuthRoleAddRequest add: details.Add(("role", add.Name)); break;
            case Etcd.AuthRoleDeleteRequest delete: details.Add(("role", delete.Role)); break;
            case Etcd.AuthRoleGrantPermissionRequest { Perm: { } permission } grant:
                details.Add(("role", grant.Name));
                keys.Add(new(permission.PermType.ToString().ToLowerInvariant(), permission.Key.Memory, permission.RangeEnd.Memory));
                break;
            case Etcd.AuthRoleRevokePermissionRequest revoke:
                details.Add(("role", revoke.Role));
                keys.Add(new("revoke", revoke.Key.Memory, revoke.RangeEnd.Memory));
                break;
            case QuotaSetRequest set:
                details.AddRange(("max_bytes", set.MaxBytes), ("max_keys", set.MaxKeys), ("max_rate", set.MaxRate));
                keys.Add(new("quota", set.Prefix.Memory));
                break;
            case QuotaDeleteRequest delete: keys.Add(new("quota", delete.Prefix.Memory)); break;
            case Locks.LockRequest request: keys.Add(new("queue", request.Name.Memory, Lease: request.Lease)); break;
            case Locks.LockResponse held: keys.Add(new("put", held.Key.Memory)); break;
            case Locks.UnlockRequest unlock: keys.Add(new("delete", unlock.Key.Memory)); break;
            case Election.CampaignRequest campaign: keys.Add(new("queue", campaign.Name.Memory, Lease: campaign.Lease)); break;
            case Election.CampaignResponse { Leader: { } leader }: keys.Add(new("put", leader.Key.Memory)); break;
            case Election.ProclaimRequest { Leader: { } leader }: keys.Add(new("put", leader.Key.Memory)); break;
            case Election.ResignRequest { Leader: { } leader }: keys.Add(new("delete", leader.Key.Memory)); break;
            case Election.LeaderRequest election: keys.Add(new("get", election.Name.Memory)); break;
            default: break;
        }
    }

    // With ETCDCTL_PASSWORD set, etcdctl sends all of --user NAME:PASSWORD as the name.
    private static string WithoutPassword(string name) => name.Split(':', 2) is [var user, _] ? $"{user}:***" : name;
}
