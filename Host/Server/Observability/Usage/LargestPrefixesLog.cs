using ActorEtcd.Host.Client.Grpc;
using ActorEtcd.Host.Client.Text;
using ActorEtcd.Host.Logging;

namespace ActorEtcd.Host.Server.Observability.Usage;

/// <summary>Logs what fills the quota when this member raises the NOSPACE alarm.</summary>
internal sealed class LargestPrefixesLog(SizeCache sizes, Func<long> v2Bytes, LogWriter log)
{
    private const int PrefixesMax = 5;
    private const string Caller = "usage";

    private int _isRunning;

    /// <summary>Does not block the calling actor. Calls during a scan are dropped.</summary>
    public void Start()
    {
        if (Interlocked.Exchange(ref _isRunning, 1) == 0)
        {
            _ = Task.Run(WriteAsync);
        }
    }

    private async Task WriteAsync()
    {
        try
        {
            var (found, _) = await sizes.GetAsync(Bytes.Empty, isUrgent: true, CancellationToken.None);
            string[] largest =
            [
                .. found.Rows.Where(static row => !row.Key.IsEmpty).OrderByDescending(static row => row.Value.Bytes).Take(PrefixesMax).Select(
                    static row => $"{GoText.Quote(row.Key.Span)}: {row.Value.LiveBytes} live bytes, {row.Value.HistoryBytes} history bytes, {row.Value.Keys} keys"),
            ];
            log.Write(
                LogSeverity.Warn,
                Caller,
                "largest prefixes at alarm NOSPACE; run 'etcdctl top' for details",
                ("prefixes", largest),
                ("live-bytes", found.Total.LiveBytes),
                ("history-bytes", found.Total.HistoryBytes),
                ("v2-bytes", v2Bytes()));
        }
        catch (Exception failure) when (failure is GrpcStatusException or CorruptedDataException or EtcdException)
        {
            log.Write(LogSeverity.Warn, Caller, "failed to find the largest prefixes; run 'etcdctl top'", ("error", failure.Message));
        }
        finally
        {
            Volatile.Write(ref _isRunning, 0);
        }
    }
}
