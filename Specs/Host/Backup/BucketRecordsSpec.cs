using ActorEtcd.Host.Backup.Arbiter;
using ActorEtcd.Host.Backup.Targets;
using ActorEtcd.Host.Member.Backup;
using Microsoft.Extensions.Time.Testing;
using Xunit;

namespace ActorEtcd.Specs.Host.Backup;

/// <summary>An arbiter in a bucket. <c>Specs/Repo/Runbooks/buckets.sh</c> runs a pair on real services.</summary>
public sealed class BucketRecordsSpec : IDisposable
{
    private const string StaleTag = "If-Match with a stale ETag";
    private const string Missing = "If-Match for a missing object";
    private const string Existing = "If-None-Match for an existing object";

    private readonly FakeBucket _bucket = new();
    private readonly FakeTimeProvider _time = new();
    private Func<string, string, bool> _matches = string.Equals;
    private string? _accepted;
    private bool _isFull;

    public BucketRecordsSpec() => _bucket.Intercept = Serve;

    public void Dispose() => _bucket.Dispose();

    [Fact]
    public Task Claim_is_one_request_and_only_the_first_of_two_wins() => Task.Run(() =>
    {
        using BucketRecords one = Open(), other = Open();
        Assert.Equal("open", one.Swap("r", expected: null, "open"));
        Assert.Equal("open", other.Swap("r", expected: null, "closed"));
        _bucket.Requests.Clear();

        Assert.Equal("one", one.Swap("r", "open", "one"));
        Assert.Single(_bucket.Requests);
        Assert.Equal("one", other.Swap("r", "open", "other"));
        other.Delete("r");
        Assert.Null(one.Swap("r", "one", "open"));
        Assert.Null(one.Read("r"));
        Assert.Empty(_bucket.Objects);
    });

    [Fact]
    public Task Creation_whose_outcome_is_unknown_is_not_sent_again() => Task.Run(() =>
    {
        using var store = Open();
        Assert.Null(store.Read("r"));
        _bucket.Intercept = static (request, serve) =>
            request.Verb == "PUT" ? FakeBucket.Error(500, "InternalError") : serve();

        Fails(() => store.Swap("r", expected: null, "closed"), "InternalError");
        Assert.Single(_bucket.Requests, static request => request is { Verb: "PUT", Key: "r" });
    });

    [Theory]
    [InlineData(StaleTag)]
    [InlineData(Missing)]
    [InlineData(Existing)]
    public Task Service_that_ignores_a_condition_is_refused_with_that_reason(string flaw) => Task.Run(() =>
    {
        _accepted = flaw;
        using var store = Open();

        Fails(() => store.Swap("r", expected: null, "closed"), $"accepts {flaw}");
        Fails(() => store.Read("r"), $"accepts {flaw}");
        Assert.Empty(_bucket.Objects);
    });

    [Fact]
    public Task Read_fails_while_the_bucket_is_full_or_read_only() => Task.Run(() =>
    {
        using var store = Open();
        Assert.Null(store.Read("r"));
        _isFull = true;
        _time.Advance(TimeSpan.FromMinutes(5));
        Fails(() => store.Read("r"), "QuotaExceeded");
        _isFull = false;
        Assert.Null(store.Read("r"));

        _bucket.Intercept = static (request, serve) =>
            request.Verb == "PUT" ? FakeBucket.Error(403, "AccessDenied") : serve();
        Fails(() => store.Read("r"), "check the credentials");
    });

    [Theory]
    [InlineData("PENDING")]
    [InlineData("COMPLETED")]
    public Task Bucket_that_is_replicated_gets_no_record(string status) => Task.Run(() =>
    {
        Replicate("probe", status);
        using var store = Open();

        Fails(() => store.Swap("r", expected: null, "closed"), "replicates its objects");
        Assert.Empty(_bucket.Objects);
    });

    [Fact]
    public Task Record_that_is_a_replica_is_not_claimed_although_the_probe_passes() => Task.Run(() =>
    {
        using BucketRecords running = Open(), restarted = Open();
        Assert.Equal("open", running.Swap("r", expected: null, "open"));
        Replicate("r", "REPLICA");

        Fails(() => running.Read("r"), "replicates its objects");
        Fails(() => running.Swap("r", "open", "held"), "replicates its objects");
        Fails(() => restarted.Swap("r", "open", "held"), "replicates its objects");
        Assert.Equal("open"u8.ToArray(), _bucket.Objects["r"]);
    });

    [Fact]
    public Task Service_that_matches_only_unquoted_tags_admits_one_claim() => Task.Run(() =>
    {
        _matches = static (wanted, tag) => wanted == tag.Trim('"');
        using BucketRecords one = Open(), other = Open();

        Assert.Equal("open", one.Swap("r", expected: null, "open"));
        Assert.Equal("open", other.Read("r"));
        Assert.Equal("one", one.Swap("r", "open", "one"));
        Assert.Equal("one", other.Swap("r", "open", "other"));
    });

    [Fact]
    public Task Service_that_refuses_quoted_tags_and_ignores_unquoted_ones_is_refused() => Task.Run(() =>
    {
        _matches = static (wanted, _) => !wanted.StartsWith('"');
        using var store = Open();

        Fails(() => store.Read("r"), $"accepts {StaleTag}");
    });

    [Fact]
    public Task Service_that_allows_one_write_a_second_passes_and_stays_usable_while_tested_again() => Task.Run(() =>
    {
        var next = _time.GetUtcNow();
        _bucket.Intercept = (request, serve) =>
        {
            var isThrottled = request.Verb != "GET" && _time.GetUtcNow() < next;
            next = request.Verb == "GET" || isThrottled ? next : _time.GetUtcNow().AddSeconds(1);
            return isThrottled ? FakeBucket.Error(429, "TooManyRequests") : Serve(request, serve);
        };
        using var store = Open();
        Assert.Equal(6, FailedReads(store, seconds: 10));

        _time.Advance(TimeSpan.FromMinutes(5));
        Assert.Equal(0, FailedReads(store, seconds: 10));

        next = _time.GetUtcNow().AddMinutes(5);
        _time.Advance(TimeSpan.FromSeconds(10));
        Fails(() => store.Read("r"), "TooManyRequests");

        _accepted = StaleTag;
        _time.Advance(TimeSpan.FromMinutes(5));
        Assert.NotEqual(0, FailedReads(store, seconds: 10));
        Fails(() => store.Read("r"), $"accepts {StaleTag}");
    });

    [Fact]
    public Task Probe_that_keeps_failing_backs_off_to_once_a_minute() => Task.Run(() =>
    {
        _matches = static (_, _) => false;
        using var store = Open();

        Assert.Equal(300, FailedReads(store, seconds: 300));
        Assert.Equal(10, _bucket.Requests.Count(static request => request.Headers.ContainsKey("If-None-Match")));
        Fails(() => store.Read("r"), "if this lasts, use another service");
        _matches = string.Equals;
        _time.Advance(TimeSpan.FromMinutes(1));
        Assert.Null(store.Read("r"));
    });

    [Fact]
    public Task Read_after_an_outage_succeeds_at_once() => Task.Run(() =>
    {
        _bucket.Intercept = static (_, _) => FakeBucket.Error(503, "ServiceUnavailable");
        using var store = Open();
        Assert.Equal(10, FailedReads(store, seconds: 10));

        _bucket.Intercept = Serve;
        Assert.Null(store.Read("r"));
    });

    private static void Fails(Func<string?> call, string reason)
        => Assert.Contains(reason, Assert.ThrowsAny<BackupException>(call).Message, StringComparison.Ordinal);

    /// <summary>Reads once a second, as a member does after a failure.</summary>
    private int FailedReads(BucketRecords store, int seconds) => Enumerable.Range(0, seconds).Count(_ =>
    {
        _time.Advance(TimeSpan.FromSeconds(1));
        return Record.Exception(() => store.Read("r")) is not null;
    });

    private void Replicate(string key, string status) => _bucket.Intercept = (request, serve) =>
    {
        var response = Serve(request, serve);
        var header = (request.Verb, request.Key) == ("GET", key) ? $"x-amz-replication-status: {status}\r\n" : "";
        return response with { Headers = response.Headers + header };
    };

    private BucketRecords Open() => new(
        new ConditionalObjects(
            BackupUrl.Parse(_bucket.Url, out _)!, TimeSpan.FromMinutes(1), FakeBucket.Variables.GetValueOrDefault),
        "probe",
        _time);

    private FakeBucket.Response Serve(FakeBucket.Request request, Func<FakeBucket.Response> serve)
    {
        var violated = request.Headers.TryGetValue("If-Match", out var wanted)
            ? Tag() is null ? Missing : _matches(wanted, Tag()!) ? null : StaleTag
            : request.Headers.ContainsKey("If-None-Match") && Tag() is not null ? Existing : null;
        return (violated == _accepted ? null : violated) switch
        {
            Missing => FakeBucket.Error(404, "NoSuchKey"),
            not null => FakeBucket.Error(412, "PreconditionFailed"),
            _ when _isFull && request.Verb == "PUT" => FakeBucket.Error(400, "QuotaExceeded"),
            _ => serve() with { Headers = Tag() is { } tag ? $"ETag: {tag}\r\nx-amz-request-id: 1\r\n" : "" },
        };

        string? Tag() => _bucket.Objects.TryGetValue(request.Key, out var content)
            ? $"\"{Convert.ToHexString(content)}\""
            : null;
    }
}
