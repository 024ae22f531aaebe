using ActorEtcd.Messages;
using ActorEtcd.Raft;
using Akka.Actor;

namespace ActorEtcd.Requests;

/// <summary>
/// Linearizable reads. They share the actor with the commands, so that one flush and one backoff serve both.
/// Invariant: a read completes only after the index of a round that began after its arrival is applied.
/// </summary>
internal sealed partial class RequestBatcherActor
{
    private readonly Queue<(long Index, List<Waiter> Reads)> _awaitingApply = new();
    private List<Waiter> _nextRound = [];
    private List<Waiter> _round = [];
    private long _roundId;
    private bool _roundInProgress;
    private bool _readsHeld;
    private int _waitingReads;
    private long _appliedIndex;

    private void Take(PendingRead read)
    {
        if (_waitingReads >= ReservedCapacity.Limit(_settings.PendingMax, read.IsReserved))
        {
            read.TryFail(EtcdError.TooManyRequests);
            return;
        }

        _waitingReads++;
        _nextRound.Add(new Waiter(read, Now + _settings.RequestTimeout));
        ScheduleSweep();
        if (!_roundInProgress && !_readsHeld)
        {
            ScheduleFlush();
        }
    }

    private void StartRound()
    {
        if (_raft is null || _roundInProgress || _readsHeld || (_nextRound.Count == 0 && !_isReportDue))
        {
            return;
        }

        (_round, _nextRound) = (_nextRound, _round);
        _roundInProgress = true;
        _roundStartedAt = Now;
        _raft.Tell(new ReadIndex(++_roundId));
    }

    private void EndRound(ReadIndexReady ready)
    {
        if (!_roundInProgress || ready.RequestId != _roundId)
        {
            return;
        }

        _roundInProgress = false;
        _retryDelay = _settings.RetryInterval;
        Report(ready.Index, _roundStartedAt);
        if (ready.Index <= _appliedIndex || _round.Count == 0)
        {
            CompleteReads(_round);
            _round.Clear();
        }
        else
        {
            _awaitingApply.Enqueue((ready.Index, _round));
            _round = [];
        }

        StartRound();
    }

    private void RetryRound(ReadIndexRefused refused)
    {
        if (!_roundInProgress || refused.RequestId != _roundId)
        {
            return;
        }

        _counters.SlowReads += _round.Count > 0 ? 1 : 0;
        _roundInProgress = false;
        _nextRound.InsertRange(0, _round);
        _round.Clear();
        HoldAndRetry();
    }

    private void CompleteReadsUpTo(long appliedIndex)
    {
        _appliedIndex = Math.Max(_appliedIndex, appliedIndex);
        while (_awaitingApply.TryPeek(out var next) && next.Index <= _appliedIndex)
        {
            CompleteReads(_awaitingApply.Dequeue().Reads);
        }
    }

    private void CompleteReads(List<Waiter> reads)
    {
        _waitingReads -= reads.Count;
        foreach (var waiter in reads)
        {
            waiter.Read.TryComplete(true);
        }
    }

    private void FailOverdueReads(TimeSpan now)
    {
        FailOverdue(_nextRound, now, EtcdError.Timeout);
        FailOverdue(_round, now, EtcdError.Timeout);
        foreach (var (_, reads) in _awaitingApply)
        {
            FailOverdue(reads, now, EtcdError.TimeoutWaitAppliedIndex);
        }
    }

    private void FailOverdue(List<Waiter> reads, TimeSpan now, EtcdError error)
    {
        if (reads.Count == 0 || reads[0].Deadline > now)
        {
            return;
        }

        _waitingReads -= reads.RemoveAll(waiter =>
        {
            if (waiter.Deadline > now)
            {
                return false;
            }

            _counters.FailedReads++;
            _counters.SlowReads++;
            waiter.Read.TryFail(error);
            return true;
        });
    }

    private void StopReads()
    {
        foreach (var read in _nextRound.Concat(_round).Concat(_awaitingApply.SelectMany(static a => a.Reads)))
        {
            read.Read.TryFail(EtcdError.Stopped);
        }
    }

    private readonly record struct Waiter(PendingRead Read, TimeSpan Deadline);
}
