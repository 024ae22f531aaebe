using System.Diagnostics;
using System.Diagnostics.Metrics;
using ActorEtcd.Client;

namespace ActorEtcd.Host.Api.Backends;

/// <summary>
/// Records the metrics and spans of one actor system's store, by OpenTelemetry's conventions for database clients. Keys and values
/// are never recorded.
/// </summary>
internal sealed class StoreTelemetry(string system, IEtcdBackend backend)
{
    private static readonly ActivitySource Source = new(EtcdTelemetry.ActivitySourceName);
    public static readonly Meter Meter = new(EtcdTelemetry.MeterName);

    private static readonly Histogram<double> Duration = Meter.CreateHistogram(
        "db.client.operation.duration",
        "s",
        "Duration of requests, including retries.",
        tags: null,
        new InstrumentAdvice<double> { HistogramBucketBoundaries = [0.0001, 0.0005, 0.001, 0.005, 0.01, 0.05, 0.1, 0.5, 1, 5, 10] });

    private static readonly UpDownCounter<long> Watches = Meter.CreateUpDownCounter<long>("actoretcd.client.watches", "{watch}", "Open watches.");
    private static readonly Counter<long> Events = Meter.CreateCounter<long>("actoretcd.client.watch.events", "{event}", "Events that watches received.");

    private readonly KeyValuePair<string, object?>[] _tags = TagsOf(system, backend.Kind);

    public static bool IsObserved => Duration.Enabled || Source.HasListeners();

    public static KeyValuePair<string, object?>[] TagsOf(string system, string backend)
        => [new("db.system.name", "etcd"), new("actoretcd.backend", backend), new("actoretcd.actor_system", system)];

    public void AddWatches(int count) => Watches.Add(count, _tags);

    public void AddEvents(int count) => Events.Add(count, _tags);

    public async ValueTask<T> RunAsync<T>(string operation, Func<ValueTask<T>> run, bool isTraced = true)
    {
        var tags = new TagList(_tags) { { "db.operation.name", operation } };
        using var span = isTraced && Source.HasListeners() ? Source.StartActivity(operation, ActivityKind.Client, default(ActivityContext), tags) : null;
        var started = Stopwatch.GetTimestamp();
        try
        {
            return await run().ConfigureAwait(false);
        }
        catch (Exception failure)
        {
            var type = failure is EtcdException refusal ? refusal.Error.ToString() : failure.GetType().FullName;
            tags.Add("error.type", type);

            // The caller chose to stop waiting, as for a lock that another instance holds.
            if (failure is not OperationCanceledException)
            {
                // The message of a refusal may name keys.
                var description = failure is EtcdException { IsTransient: false } ? type : failure.Message;
                span?.SetTag("error.type", type).SetStatus(ActivityStatusCode.Error, description);
            }

            throw;
        }
        finally
        {
            // Only now, because the request may have failed over.
            if (span is not null)
            {
                var (address, port) = backend.Server;
                span.SetTag("server.address", address).SetTag("server.port", port);
            }

            Duration.Record(Stopwatch.GetElapsedTime(started).TotalSeconds, tags);
        }
    }
}
