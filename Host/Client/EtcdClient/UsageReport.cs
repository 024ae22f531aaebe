using System.Globalization;
using System.Text.Json;
using ActorEtcd.Host.Client.Grpc;
using ActorEtcd.Host.Client.GrpcClient;
using ActorEtcd.Host.Protos.Actoretcdpb;
using Google.Protobuf;

namespace ActorEtcd.Host.Client.EtcdClient;

/// <summary>The usage of several members: the sizes of one, since all hold the same keys, and the load of all.</summary>
/// <param name="Responses">One for each member that responded. The first has the sizes.</param>
internal sealed record UsageReport(ByteString Prefix, IReadOnlyList<UsageResponse> Responses, IReadOnlyList<(string Source, Exception Error)> Failures)
{
    public const string Service = "actoretcdpb.Usage";
    public const string MethodName = "Top";
    public const string Unsupported = "this server does not report usage; it needs ActorEtcd, not etcd";

    public static GrpcMethod<UsageRequest, UsageResponse> Method => GrpcMethod.Protobuf<UsageRequest, UsageResponse>(Service, MethodName);

    public UsageResponse Sizes => Responses[0];

    /// <summary>The member whose memory quota will stop puts first; null if none reports one.</summary>
    public UsageResponse? FullestMemory => Responses
        .Where(static response => response.MemoryQuotaBytes > 0)
        .MaxBy(static response => (double)response.MemoryUsedBytes / response.MemoryQuotaBytes);

    public static async Task<UsageReport> CollectAsync(
        ByteString prefix, IReadOnlyList<(string Name, Func<UsageRequest, Task<UsageResponse>> Call)> sources)
    {
        var responses = new UsageResponse?[sources.Count];
        var errors = new Exception?[sources.Count];
        var request = new UsageRequest { Prefix = prefix };
        var next = 0;
        for (; next < sources.Count && !request.LoadOnly; next++)
        {
            await CallAsync(next).ConfigureAwait(false);
            if (responses[next] is { } sizes)
            {
                request = new UsageRequest { Prefix = prefix, LoadOnly = true, Expanded = { sizes.Expanded } };
            }
        }

        await Task.WhenAll(Enumerable.Range(next, sources.Count - next).Select(CallAsync)).ConfigureAwait(false);

        // A member can have several client URLs.
        return new UsageReport(
            prefix,
            [.. responses.OfType<UsageResponse>().DistinctBy(static response => response.Header.MemberId)],
            [.. sources.Zip(errors).Where(static pair => pair.Second is not null).Select(static pair => (pair.First.Name, pair.Second!))]);

        async Task CallAsync(int index)
        {
            try
            {
                responses[index] = await sources[index].Call(request).ConfigureAwait(false);
            }
            catch (Exception failure) when (failure is ClientRpcException or CtlException or GrpcStatusException)
            {
                errors[index] = failure is ClientRpcException { Code: StatusCode.Unimplemented } or GrpcStatusException { Status.Code: StatusCode.Unimplemented }
                    ? new GrpcStatusException(StatusCode.Unimplemented, Unsupported)
                    : failure;
            }
        }
    }

    public UsageRanking Prefixes(string order, int limit)
        => UsageRanking.Of([.. Responses.Select(static response => response.Prefixes)], order, limit, static row => !row.Name.IsEmpty);

    public UsageRanking Users(string order, int limit)
        => UsageRanking.Of([.. Responses.Select(static response => response.Users)], order, limit, static _ => true);

    public UsageRanking Addresses(string order, int limit)
        => UsageRanking.Of([.. Responses.Select(static response => response.Addresses)], order, limit, static _ => true);

    /// <summary>Whether a prefix's row holds only the keys that its longer rows leave.</summary>
    public bool IsRemainder(UsageRow row) => (row.Name == Prefix || Sizes.Expanded.Contains(row.Name))
        && Sizes.Prefixes.Rows.Any(other => other.Name.Length > row.Name.Length && other.Name.Span.StartsWith(row.Name.Span));

    /// <summary>False for a prefix with load whose keys, if it has any, were too small for a row of their own.</summary>
    public bool HasSize(UsageRow row) => !Sizes.SizesTruncated || row.LiveBytes + row.HistoryBytes > 0;

    /// <summary>Writes the report's properties into an open object. Prefixes are in base64, like all keys.</summary>
    public void WriteJson(Utf8JsonWriter json, string order, int limit)
    {
        json.WriteBase64String("prefix", Prefix.Span);
        json.WriteNumber("quota_bytes", Sizes.QuotaBytes);
        json.WriteNumber("used_bytes", Sizes.UsedBytes);
        json.WriteNumber("v2_bytes", Sizes.V2Bytes);
        json.WriteNumber("memory_quota_bytes", FullestMemory?.MemoryQuotaBytes ?? 0);
        json.WriteNumber("memory_used_bytes", FullestMemory?.MemoryUsedBytes ?? 0);
        json.WriteNumber("sizes_age_seconds", Sizes.SizesAgeSeconds);
        json.WriteStartArray("members");
        foreach (var response in Responses)
        {
            json.WriteStringValue(response.Header.MemberId.ToString("x", CultureInfo.InvariantCulture));
        }

        json.WriteEndArray();
        json.WriteStartArray("errors");
        foreach (var (source, error) in Failures)
        {
            json.WriteStringValue($"{source}: {error.Message}");
        }

        json.WriteEndArray();
        WriteTable(json, "prefixes", Prefixes(order, limit), (row, isListed) => WritePrefix(json, row, isListed));
        WriteTable(json, "users", Users(order, limit), (row, isListed) => WriteClient(json, row, isListed));
        WriteTable(json, "addresses", Addresses(order, limit), (row, isListed) => WriteClient(json, row, isListed));
        if (Sizes.Quotas.Count > 0)
        {
            QuotaRows.WriteJson(json, QuotaRows.Fullest(Sizes.Quotas, limit));
        }
    }

    private static void WriteTable(Utf8JsonWriter json, string name, UsageRanking table, Action<UsageRow, bool> writeColumns)
    {
        json.WriteStartObject(name);
        json.WriteStartArray("rows");
        foreach (var row in table.Rows)
        {
            WriteRow(row, isListed: true);
        }

        json.WriteEndArray();
        if (table.Other is { } other)
        {
            json.WritePropertyName("other");
            WriteRow(other, isListed: false);
        }

        json.WritePropertyName("total");
        WriteRow(table.Total, isListed: false);
        json.WriteEndObject();

        void WriteRow(UsageRow row, bool isListed)
        {
            json.WriteStartObject();
            writeColumns(row, isListed);
            json.WriteNumber("requests_per_second", Math.Round(row.RequestsPerSecond, 2));
            json.WriteNumber("watchers", row.Watchers);
            json.WriteEndObject();
        }
    }

    private static void WriteClient(Utf8JsonWriter json, UsageRow row, bool isListed)
    {
        if (isListed)
        {
            json.WriteString("name", row.Name.ToStringUtf8());
        }

        json.WriteNumber("received_bytes_per_second", Math.Round(row.ReceivedBytesPerSecond, 2));
        json.WriteNumber("sent_bytes_per_second", Math.Round(row.SentBytesPerSecond, 2));
    }

    private void WritePrefix(Utf8JsonWriter json, UsageRow row, bool isListed)
    {
        if (isListed)
        {
            json.WriteBase64String("prefix", row.Name.Span);
            json.WriteBoolean("is_remainder", IsRemainder(row));
        }

        if (!isListed || HasSize(row))
        {
            json.WriteNumber("live_bytes", row.LiveBytes);
            json.WriteNumber("history_bytes", row.HistoryBytes);
            json.WriteNumber("keys", row.Keys);
        }
    }
}
