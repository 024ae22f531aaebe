using ActorEtcd.Apply;
using ActorEtcd.Log;
using ActorEtcd.Raft.Health;

namespace ActorEtcd.Raft.Flow;

/// <summary>This member's <see cref="Window"/>. It only delays entries, so it never affects safety.</summary>
internal sealed class FlowState(RaftState s)
{
    /// <summary>An append's response reports the window after this fraction of it has been committed.</summary>
    private const int ReportDivisor = 16;

    private readonly LagMonitor _applying = new();
    private long _checkpointBytes;
    private long _inheritedBytes;
    private long _queueBytes = s.Settings.QueueBytes;
    private long _reportedAtOffset;
    private bool _isDeclining;
    private (long Term, long Bytes) _leaderLimit = (-1, 0);

    /// <summary>See <see cref="CheckpointProgress.Waited"/>; as of the last check of health.</summary>
    public TimeSpan CheckpointWaited { get; set; }

    /// <summary>The longer of the present checkpoint and the last one, likewise.</summary>
    public TimeSpan CheckpointTime { get; set; }

    /// <summary>See <see cref="CheckpointProgress.HeldBytes"/>; likewise.</summary>
    public long HeldBytes { get; set; }

    /// <summary>How long a committed entry waits for the slower of applying and a checkpoint.</summary>
    public TimeSpan StageTime => Longer(CheckpointTime, _applying.Of(s));

    /// <summary>
    /// The same, but only while that holds up writes. Slow applying lets an entry in whenever it has finished one, so
    /// the window does not stay down to the reserve.
    /// </summary>
    public TimeSpan HeldUpTime => Longer(
        Window.IsDownToReserve || HeldBytes >= Window.Bytes ? CheckpointTime : TimeSpan.Zero,
        Window.FreeBytes <= Window.Bytes / 2 ? _applying.Of(s) : TimeSpan.Zero);

    public Backlog Backlog => new(
        Math.Max(0, s.Persist.Bytes - s.Log.UncommittedBytes),
        s.Log.OffsetAt(s.Log.CommitIndex) - s.Log.OffsetAt(s.Log.AppliedIndex),
        _checkpointBytes);

    /// <summary>What this member admits as the leader, whose clients wait until it has applied.</summary>
    public Window Window =>
        new(s.Settings.WindowBytes, s.Settings.WindowBytes + _inheritedBytes - Backlog.Bytes, s.Log.CommitIndex);

    /// <summary>What it takes as a follower. The <see cref="WalQueue"/> absorbs the stages after the WAL.</summary>
    public Window Offered
    {
        get
        {
            var backlog = Backlog;
            var unabsorbed = backlog.ApplyBytes + backlog.CheckpointBytes - Math.Max(_queueBytes, _inheritedBytes);
            var free = s.Settings.WindowBytes - Math.Max(backlog.WalBytes + s.Queue.OutlineBytes, unabsorbed);
            var inMemory = Window;
            return inMemory with { FreeBytes = free, QueueBytes = Math.Max(0, free - inMemory.FreeBytes) };
        }
    }

    /// <summary>As the leader it would admit nothing, so it lets the others campaign first.</summary>
    public bool IsFarBehind => Window.FreeBytes <= 0;

    /// <summary>Applying waits for a long checkpoint, so the backlogs alone would blame the wrong stage.</summary>
    public Stage SlowestStage => Backlog switch
    {
        var backlog when backlog.WalBytes == backlog.Bytes && backlog.WalBytes > HeldBytes => Stage.Wal,
        var backlog when backlog.CheckpointBytes >= backlog.ApplyBytes => Stage.Checkpoint,
        _ => CheckpointWaited >= s.Settings.HealthPeriod ? Stage.Checkpoint : Stage.Apply,
    };

    /// <summary>The largest ordinary proposal that a follower forwards. A larger one would only come back.</summary>
    public long ForwardBytesMax => _leaderLimit.Term == s.Term ? _leaderLimit.Bytes : long.MaxValue;

    /// <summary>Called at each check of health.</summary>
    public void TimeApplying()
    {
        _applying.LeaderCommitted(s.Log.CommitIndex, s.Now);
        _applying.Applied(s.Log.AppliedIndex);
    }

    /// <summary>See <see cref="PeerMessage.Heartbeat.RefusedFromBytes"/>.</summary>
    public void LeaderRefusesFrom(long bytes) => _leaderLimit = (s.Term, bytes > 0 ? bytes - 1 : long.MaxValue);

    /// <summary>
    /// The log that a member starts with leaves the reserve free. On a full disk, nothing could free space otherwise
    /// after an upgrade or a move to a smaller heap.
    /// </summary>
    public void SetCheckpointBacklog(long bytes)
    {
        var missingReserve = MissingReserve(bytes);
        var isReplaying = s.Log.AppliedIndex <= s.InitialLastIndex;
        _inheritedBytes = isReplaying ? missingReserve : Math.Min(_inheritedBytes, missingReserve);
        _checkpointBytes = bytes;
    }

    /// <summary>
    /// The queue does not grow on a full disk, where it would take the space of the checkpoints that end it, and put
    /// the entries that free space out of reach. What it holds by then leaves the reserve free for those.
    /// </summary>
    public void SetLacksSpace(bool lacksSpace) => _queueBytes = lacksSpace
        ? Math.Min(_queueBytes, MissingReserve(Backlog.ApplyBytes + _checkpointBytes))
        : s.Settings.QueueBytes;

    /// <summary>
    /// Whether a follower leaves an append unanswered. A leader that ignores the window, as those before release 0.8.0
    /// do, responds to a refusal by sending everything again, so the silence lasts until that is worthwhile.
    /// </summary>
    public bool Declines()
    {
        var window = Offered;
        return _isDeclining = window.FreeBytes <= (_isDeclining ? window.ReserveBytes / 2 : 0);
    }

    /// <summary>Heartbeats alone would limit a leader to one window for each interval.</summary>
    public Window? NextReport()
    {
        var offset = s.Log.OffsetAt(s.Log.CommitIndex);
        if (Math.Abs(offset - _reportedAtOffset) < s.Settings.WindowBytes / ReportDivisor)
        {
            return null;
        }

        _reportedAtOffset = offset;
        return Offered;
    }

    private long MissingReserve(long backlogBytes)
    {
        var window = new Window(s.Settings.WindowBytes, s.Settings.WindowBytes - backlogBytes, 0);
        return Math.Max(0, window.ReserveBytes - window.FreeBytes);
    }

    private static TimeSpan Longer(TimeSpan one, TimeSpan other) => one > other ? one : other;
}
