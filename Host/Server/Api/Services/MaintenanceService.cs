using ActorEtcd.Client;
using ActorEtcd.Host.Client.Grpc;
using ActorEtcd.Host.Member.Routes;
using ActorEtcd.Host.Protos.Etcdserverpb;
using ActorEtcd.Host.Server.Api.Auth;
using ActorEtcd.Host.Server.Api.Grpc;
using ActorEtcd.Messages;
using ActorEtcd.Store;

namespace ActorEtcd.Host.Server.Api.Services;

/// <summary>etcd's <c>Maintenance</c> service but for the snapshot, which <see cref="SnapshotService"/> serves.</summary>
internal sealed class MaintenanceService(EtcdNode node, ResponseHeaders headers, HashMetrics metrics, StorageMetrics storage, string version)
{
    /// <summary>etcd serves downgrades since this version.</summary>
    private static readonly Version DowngradeSince = new(3, 5);

    private readonly CompactionHashes _compactionHashes
        = CompactionHashes.Of(node.Views, () => node.MemoryQuota.SpareBytes);

    public void Register(GrpcMethodTable table)
    {
        RegisterBase(table);
        if (node.Settings.ServerVersion >= DowngradeSince)
        {
            table.Unary(Rpcs.Downgrade, Protos.Etcdserverpb.DowngradeRequest.Parser, DowngradeAsync);
        }
    }

    private void RegisterBase(GrpcMethodTable table) => table
        .Unary(Rpcs.Status, StatusRequest.Parser, StatusAsync)
        .Unary(Rpcs.Alarm, Protos.Etcdserverpb.AlarmRequest.Parser, AlarmAsync)
        .Unary(Rpcs.Hash, HashRequest.Parser, HashAsync)
        .Unary(Rpcs.HashKv, HashKVRequest.Parser, HashKvAsync)
        .Unary(Rpcs.Defragment, DefragmentRequest.Parser, DefragmentAsync)
        .Unary(Rpcs.MoveLeader, MoveLeaderRequest.Parser, MoveLeaderAsync);

    private ValueTask<StatusResponse> StatusAsync(StatusRequest request, GrpcCall call)
    {
        var status = node.Status;
        var size = DatabaseSize.Of(node);
        var response = new StatusResponse
        {
            Header = headers.Message(),
            Version = version,
            DbSize = size.TotalBytes,
            DbSizeInUse = size.LiveBytes,
            DbSizeQuota = VersionTexts.ReportsStorageVersion(node) ? node.Settings.QuotaBytes : 0,
            Leader = status.Leader.Value,
            RaftIndex = (ulong)status.CommitIndex,
            RaftTerm = (ulong)node.ReportedTerm,
            RaftAppliedIndex = (ulong)node.AppliedIndex,
            IsLearner = node.Members.Find(node.Settings.Raft.Id)?.IsLearner ?? false,
            StorageVersion = VersionTexts.StorageOf(node) ?? string.Empty,
            DowngradeInfo = !VersionTexts.ReportsStorageVersion(node) ? null : new DowngradeInfo
            {
                Enabled = node.Versions.IsDowngrading,
                TargetVersion = node.Versions.DowngradeTarget is { } target ? VersionTexts.Full(target) : string.Empty,
            },
        };
        if (status.Leader.IsNone)
        {
            response.Errors.Add(EtcdErrors.NoLeader.Message);
        }

        if (node.PairWait is { } wait)
        {
            response.Errors.Add(wait);
        }

        foreach (var alarm in node.Alarms)
        {
            response.Errors.Add($"memberID:{alarm.Member.Value} alarm:{NameOf(alarm.Alarm)} ");
        }

        if (node.Settings.Apply.Space.IsFull)
        {
            response.Errors.Add($"memberID:{node.Settings.Raft.Id.Value} no space left on its disk ");
        }
        else if (node.LacksDiskSpace)
        {
            response.Errors.Add("no space left on a disk that the quorum needs");
        }
        else if (node.AreWritesStalled)
        {
            response.Errors.Add(Raft.Health.StallMonitor.Problem);
        }

        return new ValueTask<StatusResponse>(response);
    }

    private async ValueTask<AlarmResponse> AlarmAsync(Protos.Etcdserverpb.AlarmRequest request, GrpcCall call)
    {
        var result = (AlarmResult)await call.WithinDeadline(node.AlarmAsync(new Messages.AlarmRequest(
            (AlarmAction)request.Action,
            new MemberId(request.MemberID),
            (Messages.AlarmType)request.Alarm), call.Caller));
        var response = new AlarmResponse { Header = headers.Message(result.Revision) };
        foreach (var alarm in result.Alarms)
        {
            response.Alarms.Add(new Protos.Etcdserverpb.AlarmMember
            {
                MemberID = alarm.Member.Value,
                Alarm = (Protos.Etcdserverpb.AlarmType)alarm.Alarm,
            });
        }

        return response;
    }

    private ValueTask<HashResponse> HashAsync(HashRequest request, GrpcCall call)
    {
        var hash = metrics.MeasureHash(() => HashOf(0, call));
        var header = headers.Message(hash.HashRevision);
        return new ValueTask<HashResponse>(new HashResponse { Header = header, Hash = hash.Hash });
    }

    private async ValueTask<HashKVResponse> HashKvAsync(HashKVRequest request, GrpcCall call)
    {
        node.RefuseWhileLoading();
        var revision = node.View.Revision;
        var hash = await call.WithinDeadline(_compactionHashes.FindAsync(request.Revision))
            ?? metrics.MeasureHashKv(() => HashOf(request.Revision, call));
        return new HashKVResponse
        {
            // A client that asked for the newest revision may take it from the header.
            Header = headers.Message(request.Revision > 0 ? Math.Max(revision, hash.HashRevision) : hash.HashRevision),
            Hash = hash.Hash,
            CompactRevision = hash.CompactRevision,
            HashRevision = hash.HashRevision,
        };
    }

    // A hasher notes a place for each key, live or deleted.
    private Store.KvHasher HasherOf(long revision, GrpcCall call)
    {
        var view = node.View;
        call.HoldResult(view.IndexBytes / MemoryCost.OfNewKey(0), isRefusable: true);
        return view.HasherOf(revision);
    }

    private Store.KvHash HashOf(long revision, GrpcCall call)
    {
        try
        {
            return HasherOf(revision, call).Run();
        }
        catch (SegmentCorruptedException corruption)
        {
            node.RequestRepair(corruption);
            throw;
        }
    }

    private async ValueTask<DefragmentResponse> DefragmentAsync(DefragmentRequest request, GrpcCall call)
    {
        await storage.MeasureDefragmentAsync(() => call.WithinDeadline(node.DefragmentAsync()).AsTask());
        return new DefragmentResponse { Header = headers.OptionalMessage(node.View.Revision) };
    }

    // etcd: EtcdServer.Downgrade. The response has the cluster's previous version. As in etcd since 3.6, cancelling without
    // a downgrade in progress is not an error.
    private async ValueTask<DowngradeResponse> DowngradeAsync(Protos.Etcdserverpb.DowngradeRequest request, GrpcCall call)
    {
        var response = new DowngradeResponse();
        switch (request.Action)
        {
            case Protos.Etcdserverpb.DowngradeRequest.Types.DowngradeAction.Validate:
                var wanted = VersionTexts.ParseTarget(request.Version);
                await call.WithinDeadline(node.LinearizeAsync());

                // No write follows that would confirm the guard's check.
                await node.RequireAdminAsync(CallCredentials.IdentityOf(call));
                if (node.Versions.Check(wanted) is var error and not EtcdError.None)
                {
                    throw new EtcdException(error);
                }

                response.Version = VersionTexts.DowngradedOf(node);
                break;
            case Protos.Etcdserverpb.DowngradeRequest.Types.DowngradeAction.Enable:
                var target = VersionTexts.ParseTarget(request.Version);
                response.Version = VersionTexts.DowngradedOf(node);
                await call.WithinDeadline(node.DowngradeAsync(target, call.Caller));
                break;
            case Protos.Etcdserverpb.DowngradeRequest.Types.DowngradeAction.Cancel:
                response.Version = VersionTexts.DowngradedOf(node);
                await CancelDowngradeAsync(call);
                break;
            default:
                throw new EtcdException(EtcdError.UnknownMethod);
        }

        response.Header = headers.Message();
        return response;
    }

    private async ValueTask CancelDowngradeAsync(GrpcCall call)
    {
        try
        {
            await call.WithinDeadline(node.DowngradeAsync(target: null, call.Caller));
        }
        catch (EtcdException refusal) when (refusal.Error == EtcdError.NoInflightDowngrade)
        {
            // No downgrade is in progress, which counts as success.
        }
    }

    private async ValueTask<MoveLeaderResponse> MoveLeaderAsync(MoveLeaderRequest request, GrpcCall call)
    {
        if (node.Status.Leader != node.Settings.Raft.Id)
        {
            throw new EtcdException(EtcdError.NotLeader);
        }

        var target = new MemberId(request.TargetID);
        if (node.Members.Find(target) is not { IsLearner: false })
        {
            throw new EtcdException(EtcdError.BadLeaderTransferee);
        }

        if (target != node.Settings.Raft.Id
            && await call.WithinDeadline(TransferAsync(target)) is not null)
        {
            throw new EtcdException(EtcdError.TimeoutDueToLeaderFail);
        }

        return new MoveLeaderResponse { Header = headers.OptionalMessage(node.View.Revision) };
    }

    private ValueTask<string?> TransferAsync(MemberId target)
        => new(node.TransferLeadershipAsync(target, node.Settings.Requests.RequestTimeout));

    private static string NameOf(Messages.AlarmType alarm) => alarm switch
    {
        Messages.AlarmType.NoSpace => "NOSPACE",
        Messages.AlarmType.Corrupt => "CORRUPT",
        _ => "NONE",
    };
}
