using System.Text.Json;
using ActorEtcd.Host.Protos.Actoretcdpb;

namespace ActorEtcd.Host.Client.EtcdClient;

/// <summary>Ranks prefix quotas, and writes them as JSON.</summary>
internal static class QuotaRows
{
    /// <summary>The use of the limit that is nearest, where 1 is full.</summary>
    public static double UseOf(QuotaStatus quota)
        => Math.Max(Math.Max(Ratio(quota.Bytes, quota.MaxBytes), Ratio(quota.Keys, quota.MaxKeys)), Math.Min(1, Ratio(quota.HistoryBytes, quota.MaxHistoryBytes)));

    public static IEnumerable<QuotaStatus> Fullest(IEnumerable<QuotaStatus> quotas, int limit) => quotas.OrderByDescending(UseOf).Take(limit);

    /// <summary>Writes one property into an open object.</summary>
    public static void WriteJson(Utf8JsonWriter json, IEnumerable<QuotaStatus> quotas)
    {
        json.WriteStartArray("quotas");
        foreach (var quota in quotas)
        {
            json.WriteStartObject();
            json.WriteBase64String("prefix", quota.Prefix.Span);
            json.WriteNumber("use_ratio", Math.Round(UseOf(quota), 4));
            json.WriteNumber("bytes", quota.Bytes);
            json.WriteNumber("max_bytes", quota.MaxBytes);
            json.WriteNumber("keys", quota.Keys);
            json.WriteNumber("max_keys", quota.MaxKeys);
            json.WriteNumber("history_bytes", quota.HistoryBytes);
            json.WriteNumber("max_history_bytes", quota.MaxHistoryBytes);
            json.WriteNumber("max_rate", quota.MaxRate);
            json.WriteEndObject();
        }

        json.WriteEndArray();
    }

    private static double Ratio(long used, long limit) => limit > 0 ? (double)used / limit : 0;
}
