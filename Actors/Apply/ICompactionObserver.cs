namespace ActorEtcd.Apply;

/// <summary>Receives compaction progress on the apply actor's thread; must not block.</summary>
internal interface ICompactionObserver
{
    /// <summary>A slice removed compacted revisions from the index. Applying was paused for the duration.</summary>
    void IndexSlice(TimeSpan duration, long changes);

    /// <summary>A slice copied live records out of sparse segments. Applying was paused for the duration.</summary>
    void MoveSlice(TimeSpan duration);

    /// <summary>Compaction of the index is complete.</summary>
    void Ended(TimeSpan duration, DateTimeOffset at);
}

/// <summary>An observer that does nothing.</summary>
internal sealed class SilentCompactionObserver : ICompactionObserver
{
    public static readonly SilentCompactionObserver Instance = new();

    private SilentCompactionObserver()
    {
    }

    public void IndexSlice(TimeSpan duration, long changes)
    {
    }

    public void MoveSlice(TimeSpan duration)
    {
    }

    public void Ended(TimeSpan duration, DateTimeOffset at)
    {
    }
}
