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

    private static void Fails(Func<string?> call, string reason)
        => Assert.Contains(reason, Assert.ThrowsAny<BackupException>(call).Message, StringComparison.Ordinal);

    private BucketRecords Open() => new(
        new ConditionalObjects(
            BackupUrl.Parse(_bucket.Url, out _)!, TimeSpan.FromMinutes(1), FakeBucket.Variables.GetValueOrDefault),
        "probe",
        _time);

    private FakeBucket.Response Serve(FakeBucket.Request request, Func<FakeBucket.Response> serve)
    {
        var violated = request.Headers.TryGetValue("If-Match", out var wanted)
            ? Tag() is null ? Missing : Tag() != wanted ? StaleTag : null
            : request.Headers.ContainsKey("If-None-Match") && Tag() is not null ? Existing : null;
        return (violated == _accepted ? null : violated) switch
        {
            Missing => FakeBucket.Error(404, "NoSuchKey"),
            not null => FakeBucket.Error(412, "PreconditionFailed"),
            _ when _isFull && request.Verb == "PUT" => FakeBucket.Error(400, "QuotaExceeded"),
            _ => serve() with { Headers = Tag() is { } tag ? $"ETag: {tag}\r\n" : "" },
        };

        string? Tag() => _bucket.Objects.TryGetValue(request.Key, out var content)
            ? $"\"{Convert.ToHexString(content)}\""
            : null;
    }
}
