using ActorEtcd.Log;
using ActorEtcd.Messages;
using ActorEtcd.Wire;
using Akka.Event;

namespace ActorEtcd.Apply;

/// <content>
/// What is applied stays in memory until a checkpoint. So applying waits for a checkpoint that is behind, and the
/// entries wait in the WAL.
/// </content>
internal sealed partial class ApplyActor
{
    /// <summary>Enough for a membership change or a compaction, and too little for any ordinary write.</summary>
    private const int KeptFreeBytes = 16 << 10;

    private bool _awaitsCheckpoint;

    private long BacklogBytes => _bytesSinceCheckpoint + ((_index - _policy.Index) * Window.EntryOverheadBytes);

    /// <summary>What commands and rewrites have written since the last checkpoint. It lies outside the heap.</summary>
    private long RecordBytes => _applier.Store.AppendedBytes - _durableMark.AppendedBytes + NewlyRewrittenBytes;

    private long HeldBytes => Math.Max(BacklogBytes, RecordBytes);

    /// <summary>
    /// Records count against the window, so that admission stops writes before applying has to stop reads too.
    /// On a full disk only the entries count, because the next delete must get in whatever the last one has written.
    /// </summary>
    private long WindowedBytes => _policy.HasFailed
        ? BacklogBytes
        : Math.Max(BacklogBytes, Math.Min(HeldBytes, _settings.WindowBytes - KeptFreeBytes));

    /// <summary>The records without the tombstones, which the index bounds.</summary>
    private long ValueBytes => _applier.Store.PutBytes - _durableMark.PutBytes + NewlyRewrittenBytes;

    private bool IsDownToReserve =>
        new Window(_settings.WindowBytes, _settings.WindowBytes - HeldBytes, CommitIndex: 0).IsDownToReserve;

    // After a failed checkpoint, the entries that follow may be the ones that free the disk.
    private bool MustAwaitCheckpoint(LogEntry entry) => HeldBytes >= _settings.WindowBytes
        && (_policy.IsInProgress || !_policy.HasFailed || (ValueBytes >= _settings.WindowBytes && MayPut(entry)));

    private static bool MayPut(LogEntry entry)
    {
        try
        {
            return entry.Kind == EntryKind.Command && CommandCodec.Decode(entry.Data).Command switch
            {
                RequestOp request => AlarmGuard.TakesSpace(request),
                var other => other is StandbyRequest.Append or StandbyRequest.Stage,
            };
        }
        catch (MalformedMessageException)
        {
            return false;
        }
    }

    // What the entry has written counts until a checkpoint deletes it, so one is due. That may fit on the disk, and the
    // pause keeps the entry from failing again at once.
    private void AwaitSpace()
    {
        _log.Warning("applying entry {0} is paused until the data volume has space for its values", _index + 1);
        _awaitsCheckpoint = true;
        _policy = _policy.Paused(Now);
    }

    // A spill makes every request wait for the disk. An entry may exceed the window by its own size without one.
    private void SpillOnlyBeyondWindow(LogEntry entry)
    {
        var room = Math.Min(_settings.WindowBytes - RecordBytes, int.MaxValue);
        _applier.Store.SpillsAbove = _applier.Store.AppendedBytes + room + Window.CostOf(entry.Data);
    }

    private void PublishBacklog() =>
        (_settings.Progress.BacklogBytes, _settings.Progress.HeldBytes) = (WindowedBytes, HeldBytes);

    private void ResumeAfterCheckpoint()
    {
        _settings.Progress.HasFailed = _policy.HasFailed;
        PublishBacklog();
        if (_policy.IsDueForWindow(HeldBytes))
        {
            TakeCheckpointWhenDue();
        }

        if (_awaitsCheckpoint)
        {
            _awaitsCheckpoint = false;
            ApplyThoseThatWait();
        }
    }

    // The checkpoint that is being installed contains them.
    private void DropEntriesThatAwaitCheckpoint()
    {
        if (_awaitsCheckpoint)
        {
            _awaitsCheckpoint = false;
            _waiting.Clear();
        }
    }
}
