using ActorEtcd.Host.Member.Arbiter;
using ActorEtcd.Host.Member.Backup;

namespace ActorEtcd.Host.Backup.Arbiter;

/// <summary>Records as objects in a bucket. A member with such an arbiter loads this class by name.</summary>
internal sealed class BucketRecords(ConditionalObjects objects, string probeName, TimeProvider time) : IRecordStore
{
    private readonly BucketProbe _probe = new(objects, probeName, time);

    /// <summary>Its tag saves a claim the read.</summary>
    private volatile ConditionalObjects.Stored? _seen;

    public BucketRecords(BackupUrl url, string probeName, TimeSpan timeout)
        : this(new ConditionalObjects(url, timeout, Environment.GetEnvironmentVariable), probeName, TimeProvider.System)
    {
    }

    public string? Read(string name)
    {
        _probe.RequireWritable();
        return Seen(objects.Get(name));
    }

    public string? Swap(string name, string? expected, string replacement)
    {
        var unquotesTag = _probe.Require();
        var stored = _seen is { } seen && (seen.Name, seen.Text) == (name, expected) ? seen : objects.Get(name);
        if (Seen(stored) == expected)
        {
            stored = objects.Put(name, replacement, stored?.Tag, unquotesTag) ?? objects.Get(name);
        }

        return Seen(stored);
    }

    public void Delete(string name) => objects.Delete(name);

    public void Dispose() => objects.Dispose();

    private string? Seen(ConditionalObjects.Stored? stored) => _probe.RequireUnreplicated(_seen = stored)?.Text;
}
