using System.Buffers;
using System.Collections.Immutable;
using System.Globalization;
using System.Text;
using System.Text.Json;
using ActorEtcd.Host.Client.EtcdClient;
using ActorEtcd.Host.Protos.Etcdserverpb;
using ActorEtcd.Host.Server.Diagnosis;
using ActorEtcd.Host.Server.Net.Http;

namespace ActorEtcd.Host.Server.Dashboard;

/// <summary>
/// Scrapes the members' metrics every ten seconds and retains one hour. Sampling starts when the dashboard is first opened and stops an
/// hour after its last use.
/// </summary>
internal sealed class MetricSampler(MemberConnections links, TimeProvider time) : IAsyncDisposable
{
    private const int MembersMax = 16;

    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan IdleTimeout = TimeSpan.FromHours(1);
    private static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(5);

    private readonly Lock _gate = new();
    private readonly CancellationTokenSource _stop = new();
    private readonly HttpClient _http = new(MemberHttp.HandlerOf(links.Tls))
    {
        Timeout = RequestTimeout,
        MaxResponseContentBufferSize = MemberPages.BytesMax,
    };

    private ImmutableArray<MemberSamples> _members = [];
    private Task _sampling = Task.CompletedTask;
    private long _requestedAt;

    /// <summary>Updates the member list. A call counts as dashboard use, so it also starts or extends sampling.</summary>
    public void UpdateMembers(IEnumerable<ActorEtcd.Host.Protos.Etcdserverpb.Member> members)
    {
        lock (_gate)
        {
            var known = _members;
            _members =
            [
                .. members.Take(MembersMax).Select(member =>
                {
                    var samples = known.FirstOrDefault(one => one.Id == member.ID) ?? new MemberSamples(member.ID);
                    samples.Name = member.Name;
                    return samples;
                }),
            ];
            _requestedAt = time.GetTimestamp();
            if (_sampling.IsCompleted && !_stop.IsCancellationRequested)
            {
                _sampling = SampleAsync();
            }
        }
    }

    /// <summary>Adds what the last scrapes know of a member.</summary>
    public MemberReport WithSamples(MemberReport member)
        => _members.FirstOrDefault(one => one.Id == member.Id) is { } samples
            ? member with { Earlier = samples.Earlier, Metrics = samples.Latest, Readiness = samples.Readiness }
            : member;

    public async ValueTask ServeAsync(HttpCall http)
    {
        var request = await JsonReply.ReadAsync(http);
        _ = long.TryParse(JsonReply.TextOf(request, "since"), NumberStyles.None, CultureInfo.InvariantCulture, out var since);
        await JsonReply.RespondAsync(http, json =>
        {
            json.WriteNumber("interval_seconds", Interval.TotalSeconds);
            json.WriteStartArray("columns");
            foreach (var name in MetricColumns.Names)
            {
                json.WriteStringValue(name);
            }

            json.WriteEndArray();
            json.WriteStartArray("members");
            foreach (var member in _members)
            {
                json.WriteStartObject();
                json.WriteString("ID", member.Id.ToString(CultureInfo.InvariantCulture));
                json.WriteString("name", member.Name);
                json.WriteString("fault", member.Fault);
                json.WriteStartArray("samples");
                foreach (var (at, values) in member.Since(since))
                {
                    Write(json, at, values);
                }

                json.WriteEndArray();
                json.WriteEndObject();
            }

            json.WriteEndArray();
        });
    }

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        await _sampling;
        _http.Dispose();
        _stop.Dispose();
    }

    private static void Write(Utf8JsonWriter json, long at, double[] values)
    {
        json.WriteStartArray();
        json.WriteNumberValue(at);
        foreach (var value in values)
        {
            if (double.IsFinite(value))
            {
                json.WriteNumberValue(value);
            }
            else
            {
                json.WriteNullValue();
            }
        }

        json.WriteEndArray();
    }

    private async Task SampleAsync()
    {
        await Task.Yield();
        using var timer = new PeriodicTimer(Interval, time);
        try
        {
            do
            {
                await Task.WhenAll(_members.Select(SampleAsync));
            }
            while (time.GetElapsedTime(Volatile.Read(ref _requestedAt)) < IdleTimeout && await timer.WaitForNextTickAsync(_stop.Token));
        }
        catch (OperationCanceledException) when (_stop.IsCancellationRequested)
        {
            // Shutting down.
        }
    }

    private async Task SampleAsync(MemberSamples member)
    {
        try
        {
            if (links.Local is { } local && local.Id == member.Id)
            {
                var buffer = new ArrayBufferWriter<byte>(64 * 1024);
                local.WriteMetrics(buffer);
                Add(MemberPages.Received(Encoding.UTF8.GetString(buffer.WrittenSpan)));
                member.Readiness = await local.Readiness(_stop.Token);
            }
            else if (links.EndpointOf(member.Id) is { } endpoint)
            {
                var url = MemberHttp.UrlOf(endpoint, links.Tls);
                Add(await MemberPages.MetricsAsync(_http, url, _stop.Token));

                // A member's own survey covers all the others.
                var needsSurvey = links.Local is null && member.Latest?.Release is not null;
                member.Readiness = needsSurvey ? await MemberPages.ReadinessAsync(_http, url, _stop.Token) : null;
            }
            else
            {
                member.Failed("no known endpoint for this member");
            }
        }
        catch (Exception failure) when (failure is HttpRequestException or OperationCanceledException && !_stop.IsCancellationRequested)
        {
            member.Failed(failure is OperationCanceledException ? "request timed out" : failure.Message);
        }

        void Add(MetricSet metrics) => member.Add(time.GetUtcNow().ToUnixTimeMilliseconds(), metrics);
    }
}
