namespace ActorEtcd.Host.Member.Backup;

/// <summary>What a member's uploader has done, for metrics. Thread-safe.</summary>
internal sealed class BackupStatus(TimeProvider clock)
{
    private const long NotWaiting = long.MinValue;

    private long _waitingSince = NotWaiting;
    private long _revision;
    private long _failures;
    private long _gaps;
    private long _requests;
    private long _uploadedBytes;
    private bool _hasIncident;

    /// <summary>How long the oldest write that cannot be restored yet has waited. It keeps growing while a request hangs.</summary>
    public TimeSpan Age => Volatile.Read(ref _waitingSince) is not NotWaiting and var since ? clock.GetElapsedTime(since) : TimeSpan.Zero;

    /// <summary>The newest restorable revision; 0 unless this member uploads.</summary>
    public long Revision
    {
        get => Volatile.Read(ref _revision);
        set => Volatile.Write(ref _revision, value);
    }

    /// <summary>Whether this member uploads to a timeline that began with an accident that is not accepted.</summary>
    public bool HasIncident
    {
        get => Volatile.Read(ref _hasIncident);
        set => Volatile.Write(ref _hasIncident, value);
    }

    public long Failures => Volatile.Read(ref _failures);

    public long Gaps => Volatile.Read(ref _gaps);

    public long Requests => Volatile.Read(ref _requests);

    public long UploadedBytes => Volatile.Read(ref _uploadedBytes);

    /// <param name="timestamp">Monotonic, so that a step of the clock does not change the age.</param>
    public void SetWaitingSince(long? timestamp) => Volatile.Write(ref _waitingSince, timestamp ?? NotWaiting);

    public void CountFailure() => Interlocked.Increment(ref _failures);

    public void CountGap() => Interlocked.Increment(ref _gaps);

    public void CountRequest() => Interlocked.Increment(ref _requests);

    public void CountUpload(long bytes) => Interlocked.Add(ref _uploadedBytes, bytes);
}
