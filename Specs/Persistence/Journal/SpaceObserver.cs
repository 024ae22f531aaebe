using ActorEtcd.Persistence.Journal;

namespace ActorEtcd.Specs.Persistence.Journal;

/// <summary>Observes the WAL running out of disk space.</summary>
internal sealed class SpaceObserver : IWalObserver
{
    private readonly TaskCompletionSource _none = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>Completes when a write is waiting for disk space.</summary>
    public Task IsNone => _none.Task;

    public WalSpace Last { get; private set; }

    public int Changes { get; private set; }

    public void Flushed(TimeSpan duration, long bytes, int records)
    {
    }

    public void SegmentOpened(long sequence)
    {
    }

    public void SpaceChanged(WalSpace space, string reason)
    {
        (Last, Changes) = (space, Changes + 1);
        if (space == WalSpace.None)
        {
            _none.TrySetResult();
        }
    }
}
