using ActorEtcd.Alarms;
using ActorEtcd.Client;
using ActorEtcd.Host.Client.Grpc;
using ActorEtcd.Host.Member.Routes;
using ActorEtcd.Host.Protos.Actoretcdpb;
using ActorEtcd.Host.Server.Api.Grpc;
using ActorEtcd.Host.Server.Observability.Usage;
using Google.Protobuf;

namespace ActorEtcd.Host.Server.Api.Services;

/// <summary>The <c>Usage</c> service behind <c>etcdctl top</c>. It reads only this member's state, so it works without a leader.</summary>
internal sealed class UsageService(EtcdNode node, ResponseHeaders headers, SizeCache sizes, LoadMeter meter)
{
    /// <summary>What a negative <c>--quota-backend-bytes</c> becomes.</summary>
    private const long NoQuota = long.MaxValue / 2;

    public void Register(GrpcMethodTable table)
        => table.Unary<UsageRequest, UsageResponse>(Rpcs.UsageTop, UsageRequest.Parser, TopAsync);

    private async ValueTask<UsageResponse> TopAsync(UsageRequest request, GrpcCall call)
    {
        if (request.Prefix.Length > KeyGroups.KeyBytesMax)
        {
            throw new GrpcStatusException(StatusCode.InvalidArgument, $"the prefix is too long; use at most {KeyGroups.KeyBytesMax} bytes");
        }

        Bytes prefix = request.Prefix.Memory;
        var response = new UsageResponse();
        UsageTables tables;
        if (request.LoadOnly)
        {
            tables = new UsageTables(prefix, [.. request.Expanded.Take(KeyGroups.DepthMax).Select(static level => new Bytes(level.Memory))]);
        }
        else
        {
            var (found, age) = await sizes.GetAsync(prefix, isUrgent: false, call.CancellationToken);
            tables = new UsageTables(prefix, found.Expanded);
            tables.Add(found.Rows);
            response.SizesAgeSeconds = (long)age.TotalSeconds;
            response.SizesTruncated = found.IsTruncated;
            response.Expanded.AddRange(found.Expanded.Select(static level => ByteString.CopyFrom(level.Span)));
            response.Quotas.AddRange(QuotaService.StatusOf(node).Where(quota => quota.Prefix.Span.StartsWith(prefix.Span) || prefix.Span.StartsWith(quota.Prefix.Span)));
        }

        tables.Add(meter);
        (response.Prefixes, response.Users, response.Addresses) = (tables.Prefixes, tables.Users, tables.Addresses);
        response.Header = headers.Message();
        response.QuotaBytes = node.Settings.QuotaBytes < NoQuota ? node.Settings.QuotaBytes : 0;
        response.UsedBytes = SpaceUse.LiveBytes(node.View, node.V2.State);
        response.V2Bytes = node.V2.State.Sum.Bytes;
        response.MemoryQuotaBytes = node.MemoryQuota.EnforcedBytes;
        response.MemoryUsedBytes = node.MemoryBytes;
        return response;
    }
}
