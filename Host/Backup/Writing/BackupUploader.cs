using System.Diagnostics.CodeAnalysis;
using ActorEtcd.Host.Backup.Format;
using ActorEtcd.Host.Backup.Targets;
using Akka.Event;

namespace ActorEtcd.Host.Backup.Writing;

/// <summary>
/// Decides whether this member uploads. The leader does. A follower does when the leader does not, and before it stops. Without
/// a leader, the last uploader finishes its work. Correctness never depends on there being only one uploader.
/// </summary>
[SuppressMessage("Reliability", "CA1001", Justification = "StopAsync ends the work; a semaphore and a token source without a timer hold no resources.")]
internal sealed class BackupUploader(BackupContext context)
{
    /// <summary>A follower keeps this much of its older entries, for a leader whose target has been down.</summary>
    private const long FollowerBytes = 8L << 20;

    private static readonly TimeSpan FollowerHistory = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan FirstCheckDelay = TimeSpan.FromMilliseconds(750);
    private static readonly TimeSpan KeyInterval = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan RankDelay = TimeSpan.FromSeconds(3);

    private readonly SemaphoreSlim _turn = new(1);
    private readonly CancellationTokenSource _stopped = new();
    private readonly IBackupSource _source = context.Source;
    private readonly FailureLog _failures = new(context, $"the backup to {context.Archive.Location}", TimeSpan.FromSeconds(5));
    private readonly FailureLog _keyFailures = new(context, "reading the backup key", TimeSpan.Zero);
    private readonly Takeover _takeover = new(context);
    private TimelineWriter? _writer;
    private TimeSpan _readsKeyAt = TimeSpan.MinValue;

    /// <summary>Uploads go on with the last key, but do not count as restorable: it may exist nowhere else.</summary>
    private bool _isKeyLost;

    /// <summary>The writer of an earlier term, whose base may still be uploading.</summary>
    private TimelineWriter? _closed;
    private (MemberId Leader, long Term) _leadership;
    private TimeSpan _leaderSince;

    /// <summary>When a follower looks at the archive next; null once it has seen the leader's upload.</summary>
    private TimeSpan? _checkAt;
    private long _checkedIndex;
    private bool _isStandIn;
    private bool _mustBeginTimeline = context.Source.IsForced;

    /// <summary>The restorable index, and the timestamp of the oldest write after it.</summary>
    private (long Index, long Since)? _waiting;
    private long _publishedAt = context.Archive.Clock.GetTimestamp();
    private Task _catchUp = Task.CompletedTask;
    private volatile bool _isStopping;

    /// <summary>Completes when the background work has.</summary>
    public Task Settled => Task.WhenAll(_writer?.Settled ?? Task.CompletedTask, _closed?.Settled ?? Task.CompletedTask);

    private bool Uploads => _isStandIn || _leadership.Leader == _source.Self;

    /// <summary>Does what is due. Never throws: a backup must not stop its member.</summary>
    public async Task StepAsync()
    {
        await _turn.WaitAsync().ConfigureAwait(false);
        try
        {
            if (!_isStopping)
            {
                await FollowKeyFileAsync().ConfigureAwait(false);
                await WorkAsync(_stopped.Token).ConfigureAwait(false);
            }
        }
        catch (Exception failure)
        {
            if (!_isStopping)
            {
                _failures.Failed(failure);
                _writer?.PruneIfDue();

                // The leader's time to upload counts only while the target is available.
                _leaderSince = context.Now;
            }
        }
        finally
        {
            Publish();
            _turn.Release();
        }
    }

    /// <param name="timeout">How long to try to upload what is missing; zero for not at all.</param>
    public async Task StopAsync(TimeSpan timeout)
    {
        _isStopping = true;
        using var deadline = new CancellationTokenSource(timeout, context.Archive.Clock);
        using var abort = deadline.Token.Register(_stopped.Cancel);
        await _turn.WaitAsync().ConfigureAwait(false);
        try
        {
            if (timeout > TimeSpan.Zero)
            {
                await FinishAsync(_stopped.Token).ConfigureAwait(false);
            }
        }
        catch (Exception failure)
        {
            var reason = _stopped.IsCancellationRequested ? $"it took longer than {(int)timeout.TotalSeconds} s" : FailureLog.ReasonOf(failure);
            context.Log(LogLevel.WarningLevel, $"backup: the last upload before the stop failed, so the newest writes may be missing until a member uploads again: {reason}");
        }
        finally
        {
            await DropWritersAsync().ConfigureAwait(false);
            _turn.Release();
        }
    }

    // Another key is treated as a restart with it: nothing is uploaded until AttachAsync finds that it fits.
    private async Task FollowKeyFileAsync()
    {
        if (context.Archive.Key is not { FilePath: { } path } used || context.Now < _readsKeyAt)
        {
            return;
        }

        _readsKeyAt = context.Now + KeyInterval;
        var key = used;
        try
        {
            (key, _isKeyLost) = (BackupKey.Load(path), false);
            _keyFailures.Succeeded();
        }
        catch (BackupException unusable)
        {
            _isKeyLost = true;
            var reason = unusable.InnerException?.Message ?? "it has no key";
            _keyFailures.Failed(new BackupException($"put the archive's key back into {path}: {reason}"));
        }

        if (key.Id != used.Id)
        {
            await DropWritersAsync().ConfigureAwait(false);
            context.Archive.Key = key;
            context.Log(LogLevel.WarningLevel, $"backup: {path} has a new key; keep the former one for its archive");
        }
    }

    private async Task DropWritersAsync()
    {
        await ReplaceClosedAsync(_writer).ConfigureAwait(false);
        await ReplaceClosedAsync(null).ConfigureAwait(false);
        _writer = null;
    }

    private async Task WorkAsync(CancellationToken cancellation)
    {
        context.Feed.Times.FindStepBack(context.Feed.Last.Index);
        context.Feed.Trim(context.UtcNow - FollowerHistory, Uploads ? long.MaxValue : FollowerBytes);
        Publish();
        if (_source.Leadership is var current && current != _leadership && !HasNoSuccessor(current.Leader))
        {
            // The entries of later terms are left to their leaders, which know when they were committed.
            var end = context.Feed.EndOf(_leadership.Term);
            (_leadership, _leaderSince, _isStandIn, _checkedIndex) = (current, context.Now, false, -1);
            _checkAt = current.Leader.IsNone || current.Leader == _source.Self ? null : context.Now + FirstCheckDelay;
            await CloseAsync(end, startsBase: false, cancellation).ConfigureAwait(false);
        }

        context.NoteLeadership();
        Publish();
        _catchUp = _isStandIn && _catchUp.IsCompleted ? BoundCommitTimesAsync(cancellation) : _catchUp;

        // An entry of the current term follows everything that an earlier leader can have uploaded.
        if (_failures.IsBackingOff || context.Feed.Last.Position.Term < _leadership.Term)
        {
            return;
        }

        if (context.Now >= _checkAt && context.Feed.LastWrite.Index > _checkedIndex)
        {
            await CheckLeaderAsync(cancellation).ConfigureAwait(false);
            _failures.Succeeded();
        }

        if (Uploads)
        {
            var writer = _writer ?? await AttachAsync(cancellation).ConfigureAwait(false);
            Publish();
            var requests = context.Status.Requests;
            await writer.StepAsync(cancellation).ConfigureAwait(false);
            if (writer.IsAbandoned)
            {
                _writer = writer.HasLeft ? BeginTimeline(writer.Incident) : null;
                await writer.DisposeAsync().ConfigureAwait(false);
            }
            else if (context.Status.Requests > requests || _waiting is null)
            {
                _failures.Succeeded();
            }
        }
    }

    // Without a leader nobody takes over, so the last uploader keeps its role until its writes are archived.
    private bool HasNoSuccessor(MemberId leader) => leader.IsNone && _waiting is not null;

    // Only a leader sees a commit. A follower knows that it is later than its last linearizable read.
    private async Task BoundCommitTimesAsync(CancellationToken cancellation)
    {
        var (asked, read) = (context.Feed.Clock.GetTimestamp(), CatchUpAsync());
        await read.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (read.IsCompletedSuccessfully)
        {
            context.Feed.NoteCaughtUp(asked);
        }

        async Task CatchUpAsync() => await _source.CatchUpAsync(cancellation).ConfigureAwait(false);
    }

    private async Task<TimelineWriter> AttachAsync(CancellationToken cancellation)
    {
        await ReplaceClosedAsync(null).ConfigureAwait(false);

        // The trees are read even for a new timeline, so that another key is refused.
        var trees = await _takeover.ReadTreesAsync(cancellation).ConfigureAwait(false);
        var fitsKey = trees.Any(static tree => tree.Runs.Count > 0);
        await (fitsKey ? Task.CompletedTask : KeyCheck.RunAsync(context.Archive, _source.ClusterId, cancellation)).ConfigureAwait(false);
        var (tip, incident) = await _takeover.FindAsync(trees, _mustBeginTimeline, cancellation).ConfigureAwait(false);
        var runs = tip is null ? new RunWriter(context, _leadership.Term) : new RunWriter(context, _leadership.Term, tip.Tree, tip.Tail);
        runs.Incident = incident;

        // An uploader that saw its objects disappear has already counted that gap.
        var isNewLoss = incident?.Kind == IncidentKind.Vanished && context.Status.Gaps == 0;
        var hadBackup = isNewLoss || trees.Any(static tree => tree.Runs.Keys.Any(tree.HasBase));
        if (tip is null && !_mustBeginTimeline && hadBackup)
        {
            context.Status.CountGap();
        }

        _mustBeginTimeline = false;
        context.Log(
            tip is null && trees.Length > 0 ? LogLevel.WarningLevel : LogLevel.InfoLevel,
            tip is not null ? $"backup: continuing timeline {runs.Timeline} in {context.Archive.Location} after revision {tip.End.Revision}"
            : trees.Length == 0 || incident is not null
                ? $"backup: starting timeline {runs.Timeline} in {context.Archive.Location}"
            : $"backup: starting timeline {runs.Timeline} in {context.Archive.Location}, because this cluster is not known to continue one of those"
                + " with its id; revisions since their end are missing. If this cluster has lost its data,"
                + " 'actor-etcd recover' can restore it from them. Retention leaves them alone,"
                + " so delete their directories once you no longer need them");
        return _writer = new TimelineWriter(context, runs);
    }

    private TimelineWriter BeginTimeline(BackupIncident? incident)
    {
        var runs = new RunWriter(context, _leadership.Term) { Incident = incident };
        context.Log(LogLevel.InfoLevel, $"backup: starting timeline {runs.Timeline} in {context.Archive.Location}");
        return new TimelineWriter(context, runs);
    }

    private async Task CloseAsync(long upTo, bool startsBase, CancellationToken cancellation)
    {
        if (_writer is { } writer)
        {
            _writer = null;
            await ReplaceClosedAsync(writer).ConfigureAwait(false);
            await writer.CloseAsync(upTo, startsBase, cancellation).ConfigureAwait(false);
        }
    }

    private async Task ReplaceClosedAsync(TimelineWriter? writer)
    {
        var replaced = _closed;
        _closed = writer;
        if (replaced is not null)
        {
            await replaced.DisposeAsync().ConfigureAwait(false);
        }
    }

    // A member cannot see its peers' flags, but it can see whether the leader has written to the archive in its term.
    private async Task CheckLeaderAsync(CancellationToken cancellation)
    {
        var (leader, term) = _leadership;
        var lastWrite = context.Feed.LastWrite.Index;
        var trees = await _takeover.ReadTreesAsync(cancellation).ConfigureAwait(false);
        var runs = trees.SelectMany(static tree => tree.Runs.Values);
        if (runs.Any(run => run.Member == leader.Value && IsOfTerm(run, term)))
        {
            context.MarkTarget();
            (_checkAt, _isStandIn) = (null, false);
            await CloseAsync(context.Feed.Last.Index, startsBase: false, cancellation).ConfigureAwait(false);
            return;
        }

        // Ranks keep the followers from standing in at once.
        var (delay, waited) = (BackupContext.StandInDelay + (_source.Rank * RankDelay), context.Now - _leaderSince);
        if (waited < delay)
        {
            _checkAt = _leaderSince + (2 * waited < delay ? 2 * waited : delay);
            return;
        }

        _checkAt = context.Now + (_isStandIn ? 3 * delay : delay);
        var tips = _isStandIn ? [] : await Takeover.TipsOfAsync(trees, cancellation).ConfigureAwait(false);
        var unarchivedFor = _takeover.Passed(tips) is { } tip ? context.Feed.WaitAfter(tip.End.Index) : TimeSpan.MaxValue;
        if (_isStandIn || unarchivedFor is null)
        {
            _checkedIndex = lastWrite;
        }
        else if (unarchivedFor >= BackupContext.StandInDelay && !tips.Any(found => IsAhead(found, term)))
        {
            (_isStandIn, _checkedIndex) = (true, lastWrite);
            context.Status.CountFailure();
            context.Log(
                LogLevel.WarningLevel,
                $"backup: leader {leader} does not upload to {context.Archive.Location}, or its objects were deleted, so this member uploads; "
                + "give every member the same backup URL and access to it, and run 'etcdutl backup verify'");
        }
    }

    // A cluster that was rolled back repeats the numbers of its terms.
    private bool IsOfTerm(RunHeader run, long term) => run.Term == term
        && !context.Feed.Terms.HasOtherLeader(term, run.Terms?.StartOf(term)?.Nonce ?? 0);

    private bool IsAhead(ArchiveTip tip, long term) => IsOfTerm(tip.Tail.Run, term)
        && tip.End.Index > context.Feed.Last.Index
        && context.UtcNow - tip.End.Time < BackupContext.StandInDelay;

    // A member acknowledges a write only after applying it. So if each one completes the archive before it stops, none is lost.
    private async Task FinishAsync(CancellationToken cancellation)
    {
        var current = _source.Leadership;
        context.NoteLeadership();
        var isResponsible = current.Leader == _source.Self || HasNoSuccessor(current.Leader);
        if (_writer is null && isResponsible)
        {
            _leadership = current.Leader.IsNone ? _leadership : current;
            await AttachAsync(cancellation).ConfigureAwait(false);
        }

        if (_writer is not null)
        {
            await CloseAsync(context.Feed.Last.Index, startsBase: _isStandIn || isResponsible, cancellation).ConfigureAwait(false);
        }
        else if (current.Leader.IsNone || context.UtcNow - context.Feed.LastWrite.Time < FollowerHistory)
        {
            var trees = await _takeover.ReadTreesAsync(cancellation).ConfigureAwait(false);
            var tips = await Takeover.TipsOfAsync(trees, cancellation).ConfigureAwait(false);
            var lastWrite = context.Feed.LastWrite.Index;
            if (_takeover.Passed(tips) is { } tip && !tips.Any(other => other.Tree == tip.Tree && other.End.Index >= lastWrite))
            {
                var runs = new RunWriter(context, RunHeader.NoTerm, tip.Tree, tip.Tail);
                if (!await runs.AppendAsync(lastWrite, cancellation).ConfigureAwait(false))
                {
                    context.Log(
                        LogLevel.WarningLevel,
                        $"backup: this member no longer has the entries after revision {runs.End.Revision}, so the newest writes may be missing until a member uploads again");
                }

                await runs.CloseAsync(cancellation).ConfigureAwait(false);
            }
        }

        await (_closed?.AwaitBaseAsync(cancellation) ?? Task.CompletedTask).ConfigureAwait(false);
    }

    private void Publish()
    {
        var restorable = _isKeyLost ? null : _writer?.Restorable;
        var (index, clock) = (restorable?.Index ?? -1, context.Archive.Clock);
        var now = clock.GetTimestamp();
        if (!Uploads)
        {
            _waiting = null;
        }
        else if (restorable is null)
        {
            _waiting = (index, _waiting?.Since ?? now);
        }
        else if (_waiting?.Index != index)
        {
            // Remembered, because the feed may drop the oldest waiting write. If it already has, that write is no older than the last look.
            var latest = context.Feed.TimeOf(index + 1) is null ? _waiting?.Since ?? _publishedAt : now;
            _waiting = context.Feed.WaitAfter(index) is { } waited
                ? (index, Math.Min(latest, now - (long)(waited.Ticks * ((double)clock.TimestampFrequency / TimeSpan.TicksPerSecond))))
                : null;
        }

        _publishedAt = now;
        context.Status.SetWaitingSince(_waiting?.Since);
        context.Status.HasIncident = _writer?.Incident is not null;
        context.Status.Revision = restorable?.Revision ?? 0;
    }
}
