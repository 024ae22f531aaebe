namespace ActorEtcd.Apply;

/// <summary>How well checkpoints keep up. The apply actor is the only writer, and Raft reads.</summary>
internal sealed class CheckpointProgress
{
    private const long None = long.MinValue;

    private long _backlogBytes;
    private long _heldBytes;
    private long _begunAt = None;
    private long _took;
    private bool _hasFailed;

    /// <summary>What the entries that are applied, and in no checkpoint yet, take of the window.</summary>
    public long BacklogBytes
    {
        get => Volatile.Read(ref _backlogBytes);
        set => Volatile.Write(ref _backlogBytes, value);
    }

    /// <summary>Those entries, or the records that they have written if these take more.</summary>
    public long HeldBytes
    {
        get => Volatile.Read(ref _heldBytes);
        set => Volatile.Write(ref _heldBytes, value);
    }

    /// <summary>Whether the last attempt has failed, as it does on a full disk.</summary>
    public bool HasFailed
    {
        get => Volatile.Read(ref _hasFailed);
        set => Volatile.Write(ref _hasFailed, value);
    }

    /// <summary>The duration of the last checkpoint, including its failed attempts.</summary>
    public TimeSpan LastTook => new(Volatile.Read(ref _took));

    /// <summary>The time since the first attempt at the present checkpoint; zero if there is none.</summary>
    public TimeSpan Waited(TimeSpan now) =>
        Volatile.Read(ref _begunAt) is var begunAt and not None ? now - new TimeSpan(begunAt) : TimeSpan.Zero;

    public void Begin(TimeSpan now) => Interlocked.CompareExchange(ref _begunAt, now.Ticks, None);

    public void End(TimeSpan now)
    {
        Volatile.Write(ref _took, Waited(now).Ticks);
        Volatile.Write(ref _begunAt, None);
    }
}
