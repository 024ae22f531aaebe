using System.Net;
using ActorEtcd.Host.Backup.Targets;
using ActorEtcd.Host.Client.Retry;
using Amazon.S3;

namespace ActorEtcd.Host.Backup.Arbiter;

/// <summary>Tests a service's conditional writes. Some ignore the condition, which would admit both members.</summary>
/// <param name="name">An object that only this member uses.</param>
internal sealed class BucketProbe(ConditionalObjects objects, string name, TimeProvider time)
{
    private const string OtherTag = "\"00000000000000000000000000000000\"";
    private const string Advice = "; use a service or release that enforces conditional writes";
    private const string MatchesMissing = "accepts If-Match for a missing object" + Advice;
    private const string MatchesStale = "accepts If-Match with a stale ETag" + Advice;
    private const string Overwrites = "accepts If-None-Match for an existing object" + Advice;
    private const string ReadsStale = "does not return what was last written; use one with consistent reads";
    private const string Replicates = "replicates its objects, so each member could claim another copy of the record; "
        + "change to a bucket or prefix that is not replicated";

    /// <summary>Only real writes show that a bucket is full, but each may leave a version behind.</summary>
    private static readonly TimeSpan Interval = TimeSpan.FromMinutes(5);

    /// <summary>Throttling this soon after the probe's last request is taken for a limit on its one object.</summary>
    private static readonly TimeSpan RateWindow = TimeSpan.FromSeconds(5);

    private static readonly Backoff Retries = new(TimeSpan.FromSeconds(2), TimeSpan.FromMinutes(1));

    private readonly Lock _gate = new();
    private volatile Verdict? _verdict;

    /// <summary>
    /// The test in progress. The next call continues one that was throttled, because waiting for a service that
    /// allows one write a second would take longer than Raft waits for a call.
    /// </summary>
    private IEnumerator<Action>? _test;
    private bool _hasStored;
    private long _servedAt;
    private (int Count, long At, string Message) _failures;

    /// <summary>Fails unless the service has passed. After a verdict it makes no request, so a claim is fast.</summary>
    /// <returns>Whether it has passed with unquoted ETags. It might ignore a condition in the other form.</returns>
    public bool Require()
    {
        if (_verdict is null)
        {
            Check();
        }

        return Passed().UnquotesTags;
    }

    /// <summary>Also fails if this member may not write now.</summary>
    public void RequireWritable()
    {
        Check();
        _ = Passed();
    }

    /// <summary>A replica's site may not replicate the probe's object, so each record is checked too.</summary>
    public ConditionalObjects.Stored? RequireUnreplicated(ConditionalObjects.Stored? record) =>
        record is { IsReplicated: true } ? throw Refusal(Replicates) : record;

    private static bool IsThrottling(BackupException failure) =>
        failure.InnerException is AmazonS3Exception { StatusCode: HttpStatusCode.TooManyRequests };

    private BackupException Refusal(string flaw) =>
        new($"{objects.Location} cannot be an arbiter, because the service {flaw}");

    private Verdict Passed() => _verdict switch
    {
        null => throw new TransientBackupException($"{objects.Location} is still being tested"),
        { Flaw: { } flaw } => throw Refusal(flaw),
        var passed => passed,
    };

    private void Check()
    {
        if (!_gate.TryEnter())
        {
            return;
        }

        try
        {
            CheckWithBackoff();
        }
        finally
        {
            _gate.Exit();
        }
    }

    private void CheckWithBackoff()
    {
        var isBackingOff = _failures.Count > 1
            && time.GetElapsedTime(_failures.At) < Retries.Pause(_failures.Count - 2);
        if (isBackingOff)
        {
            throw new BackupException(_failures.Message);
        }

        try
        {
            SendRequests();
            _failures = default;
        }
        catch (BackupException failure) when (IsThrottling(failure))
        {
            if (time.GetElapsedTime(_servedAt) >= RateWindow)
            {
                throw;
            }
        }
        catch (BackupException failure)
        {
            // Attempts during an outage store nothing, and a member without its peer needs to see the end at once.
            var isOutage = failure is TransientBackupException && !_hasStored;
            _failures = isOutage ? _failures : (_failures.Count + 1, time.GetTimestamp(), failure.Message);
            (_test, _hasStored) = (null, false);
            throw;
        }
    }

    private void SendRequests()
    {
        if (_test is null && _verdict is { } last && time.GetElapsedTime(last.At) < Interval)
        {
            // A service checks the permission before the condition, so a sound one stores nothing.
            if (last.Flaw is null && objects.Put(name, "refused", OtherTag, last.UnquotesTags) is not null)
            {
                _verdict = last with { Flaw = MatchesMissing };
            }

            _servedAt = time.GetTimestamp();
            return;
        }

        if (_test is null)
        {
            _test = Test();
            _test.MoveNext();
        }

        do
        {
            _test.Current();
            _servedAt = time.GetTimestamp();
        }
        while (_test.MoveNext());
        (_test, _hasStored) = (null, false);
    }

    /// <summary>Each step is one request, so that it can be repeated after throttling.</summary>
    private IEnumerator<Action> Test()
    {
        ConditionalObjects.Stored? first = null, second = null;
        string? flaw = null;
        var unquotes = _verdict is { Flaw: null, UnquotesTags: true };

        yield return () => objects.Delete(name);
        yield return () => first = Accepted(Put("first", tag: null));
        _hasStored = true;
        yield return () => second = Put("second", first!.Tag);
        if (second is null)
        {
            // Some Ceph gateways match an ETag only without its quotes.
            unquotes = !unquotes;
            yield return () => second = Accepted(Put("second", first!.Tag));
        }

        yield return () => flaw ??= Put("stale", first!.Tag) is null ? null : MatchesStale;
        yield return () => flaw ??= Put("again", tag: null) is null ? null : Overwrites;
        yield return () => flaw ??= objects.Get(name) switch
        {
            { IsReplicated: true } => Replicates,
            var read => read?.Text == second!.Text ? null : ReadsStale,
        };
        if (flaw is null)
        {
            yield return () => objects.Delete(name);
            yield return () => flaw = Put("deleted", second!.Tag) is null ? null : MatchesMissing;
        }

        _verdict = new Verdict(flaw, unquotes, time.GetTimestamp());
        if (flaw is not null)
        {
            yield return () => objects.Delete(name);
        }

        ConditionalObjects.Stored? Put(string text, string? tag) => objects.Put(name, text, tag, unquotes);
    }

    // This is no verdict: a write of an earlier probe may have arrived late.
    private ConditionalObjects.Stored Accepted(ConditionalObjects.Stored? written) => written
        ?? throw new BackupException($"{objects.Location} has refused a valid conditional write; "
            + "if this lasts, use another service");

    private sealed record Verdict(string? Flaw, bool UnquotesTags, long At);
}
