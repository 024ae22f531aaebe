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

    /// <summary>How long members may take to notice that a peer has gone or come.</summary>
    private static readonly TimeSpan NoticedWithin = TimeSpan.FromSeconds(10);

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

    /// <summary>The members that responded to the last overview, in order, and when these last changed.</summary>
    private ulong[] _responding = [];
    private long _changedAt;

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

    /// <summary>
    /// Adds their metrics to the members that respond. A sample shows the links to a member as they were before that
    /// member went or came, so the metrics are read afresh until the samples have caught up with such a change.
    /// </summary>
    public Task<MemberReport[]> WithMetricsAsync(
        IReadOnlyList<(MemberReport Member, bool Responds)> members, CancellationToken cancellation)
    {
        ulong[] responding = [.. members.Where(static one => one.Responds).Select(static one => one.Member.Id).Order()];
        long changedAt;
        lock (_gate)
        {
            changedAt = _changedAt = responding.SequenceEqual(_responding) ? _changedAt : time.GetTimestamp();
            _responding = responding;
        }

        return Task.WhenAll(members.Select(async one =>
            one.Responds ? await WithMetricsAsync(one.Member, changedAt, cancellation) : one.Member));
    }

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

    private async Task<MemberReport> WithMetricsAsync(
        MemberReport member, long changedAt, CancellationToken cancellation)
    {
        if (_members.FirstOrDefault(one => one.Id == member.Id) is not { } samples)
        {
            return member;
        }

        var sinceChange = time.GetElapsedTime(changedAt, samples.SampledAt);
        member = member with
        {
            Earlier = samples.Earlier,
            Metrics = samples.Latest,
            Readiness = sinceChange >= TimeSpan.Zero ? samples.Readiness : null,
        };
        if (sinceChange >= NoticedWithin)
        {
            return member;
        }

        try
        {
            return member with { Metrics = await ScrapeAsync(member.Id, cancellation) };
        }
        catch (Exception failure) when (failure is HttpRequestException or OperationCanceledException)
        {
            return member;
        }
    }

    private async Task SampleAsync(MemberSamples member)
    {
        var began = time.GetTimestamp();
        try
        {
            var metrics = await ScrapeAsync(member.Id, _stop.Token);
            member.Add(time.GetUtcNow().ToUnixTimeMilliseconds(), metrics);

            // A member's own survey covers all the others.
            member.Readiness = links.Local switch
            {
                { } local when local.Id == member.Id => await local.Readiness(_stop.Token),
                null when metrics.Release is not null
                    => await MemberPages.ReadinessAsync(_http, UrlOf(member.Id), _stop.Token),
                _ => null,
            };
        }
        catch (Exception failure) when (failure is HttpRequestException or OperationCanceledException && !_stop.IsCancellationRequested)
        {
            member.Failed(failure is OperationCanceledException ? "request timed out" : failure.Message);
        }

        member.SampledAt = began;
    }

    /// <exception cref="HttpRequestException">The member serves no metrics.</exception>
    private async Task<MetricSet> ScrapeAsync(ulong member, CancellationToken cancellation)
    {
        if (links.Local is not { } local || local.Id != member)
        {
            return await MemberPages.MetricsAsync(_http, UrlOf(member), cancellation);
        }

        var buffer = new ArrayBufferWriter<byte>(64 * 1024);
        local.WriteMetrics(buffer);
        return MemberPages.Received(Encoding.UTF8.GetString(buffer.WrittenSpan));
    }

    private Uri UrlOf(ulong member) => links.EndpointOf(member) is { } endpoint
        ? MemberHttp.UrlOf(endpoint, links.Tls)
        : throw new HttpRequestException("no known endpoint for this member");
}
