using ActorEtcd.Host.Backup.Targets;

namespace ActorEtcd.Host.Backup.Arbiter;

/// <summary>Tests a service's conditional writes. Some ignore the condition, which would admit both members.</summary>
/// <param name="name">An object that only this member uses.</param>
internal sealed class BucketProbe(ConditionalObjects objects, string name, TimeProvider time)
{
    private const string OtherTag = "\"00000000000000000000000000000000\"";
    private const string MatchesMissing = "accepts If-Match for a missing object";

    /// <summary>Only real writes show that a bucket is full, but each may leave a version behind.</summary>
    private static readonly TimeSpan Interval = TimeSpan.FromMinutes(5);

    private volatile Verdict? _verdict;
    private int _isRunning;

    /// <summary>Fails unless the service has passed. Only the first call makes requests, so a claim is fast.</summary>
    public void Require()
    {
        if ((_verdict ?? Run()).Flaw is { } flaw)
        {
            throw new BackupException(
                $"{objects.Location} cannot be an arbiter, because the service {flaw}; upgrade it or use another");
        }
    }

    /// <summary>Also fails if this member may not write now.</summary>
    public void RequireWritable()
    {
        if (_verdict is not { } last || time.GetElapsedTime(last.At) >= Interval)
        {
            Run();
        }
        else if (last.Flaw is null && objects.Put(name, "refused", OtherTag) is not null)
        {
            // A service checks the permission before the condition, so a sound one has stored nothing.
            _verdict = last with { Flaw = MatchesMissing };
        }

        Require();
    }

    private Verdict Run()
    {
        if (Interlocked.Exchange(ref _isRunning, 1) == 1)
        {
            throw new TransientBackupException($"{objects.Location} is still being tested");
        }

        try
        {
            objects.Delete(name);
            var verdict = _verdict = new Verdict(FindFlaw(), time.GetTimestamp());
            if (verdict.Flaw is not null)
            {
                objects.Delete(name);
            }

            return verdict;
        }
        finally
        {
            Volatile.Write(ref _isRunning, 0);
        }
    }

    private string? FindFlaw()
    {
        var first = Write("first", tag: null);
        var second = Write("second", first.Tag);
        var flaw = objects.Put(name, "stale", first.Tag) is not null ? "accepts If-Match with a stale ETag"
            : objects.Put(name, "again", tag: null) is not null ? "accepts If-None-Match for an existing object"
            : objects.Get(name)?.Text != second.Text ? "does not return what was last written"
            : null;
        objects.Delete(name);
        return flaw ?? (objects.Put(name, "deleted", second.Tag) is null ? null : MatchesMissing);
    }

    // This is no verdict: a write of an earlier probe may have arrived late.
    private ConditionalObjects.Stored Write(string text, string? tag) => objects.Put(name, text, tag)
        ?? throw new TransientBackupException($"{objects.Location} has refused a valid conditional write");

    private sealed record Verdict(string? Flaw, long At);
}
