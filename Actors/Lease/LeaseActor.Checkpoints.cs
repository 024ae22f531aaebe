using System.Collections.Immutable;
using ActorEtcd.Dispatch;
using ActorEtcd.Messages;

namespace ActorEtcd.Lease;

/// <summary>
/// Checkpoints record a lease's remaining TTL in the log, and the next leader resumes from them. A renewal is therefore acknowledged
/// only while the lease has no checkpoint, applied or in flight; otherwise it waits until an entry has cleared the checkpoint.
/// One round of entries is in flight at a time, so that a retried checkpoint cannot follow the entry that clears it.
/// </summary>
internal sealed partial class LeaseActor
{
    /// <summary>The leases whose checkpoints must be cleared, with the renewals that wait for it.</summary>
    private readonly Dictionary<LeaseId, List<LeaseCall>> _clearing = [];

    /// <summary>The current round, by proposal number.</summary>
    private readonly Dictionary<long, PendingCommand> _checkpointsInFlight = [];
    private long _checkpointProposals;

    /// <summary>The log index at which the leases were last reported.</summary>
    private long _knownIndex;

    /// <summary>Overdue leases are collected once per tick, so that they share entries.</summary>
    private bool _isBatchDue;

    private TimeSpan? _stoppedAt;
    private TimeSpan _stoppedFor;

    /// <summary>The time by which leases age. It never runs faster than the monotonic clock.</summary>
    private TimeSpan LeaseTime => (_stoppedAt ?? Now) - _stoppedFor;

    // A client that waits for one renewal cannot send the next, so a slow or hung disk would cost it leases that it
    // keeps on etcd. The stop ends with a commit, which an expiry would need too.
    private void StopLeaseTimeWhileClearing()
    {
        if (_clearing.Count > 0)
        {
            _stoppedAt ??= Now;
        }
        else if (_stoppedAt is { } stoppedAt)
        {
            _stoppedFor += Now - stoppedAt;
            _stoppedAt = null;
        }
    }

    private void NoteCheckpoint(LeaseRecord lease, long remainingSeconds)
    {
        _records[lease.Id] = lease with { RemainingTtlSeconds = remainingSeconds };
        if (remainingSeconds > 0 && _isPrimary)
        {
            _clock.Recorded(lease.Id, remainingSeconds);

            // A checkpoint for the id's former lease is applied as the whole TTL, which is not worth keeping.
            var wasForFormerLease = remainingSeconds == lease.TtlSeconds;

            // An old log can hold an unfenced checkpoint of a deposed leader, which misses later renewals. If that
            // shorter time stayed in the log, the next leader would end the lease while its holder relies on it.
            if (wasForFormerLease || remainingSeconds < _clock.Query(lease.Id, LeaseTime).RemainingSeconds)
            {
                _clearing.TryAdd(lease.Id, []);
            }
        }
    }

    private void ClearCheckpoint(LeaseCall renewal)
    {
        if (Defer(renewal))
        {
            if (_clearing.TryAdd(renewal.Id, []))
            {
                // The holder may renew many leases in turn, and would otherwise wait for one commit for each.
                foreach (var id in _clock.CheckpointedLike(renewal.Id, LeaseTime))
                {
                    _clearing.TryAdd(id, []);
                }
            }

            _clearing[renewal.Id].RemoveAll(static earlier => earlier.Reply.IsCompleted);
            _clearing[renewal.Id].Add(renewal);
            ProposeCheckpoints();
        }
    }

    // A failed proposal sends no message.
    private void RetryCheckpoints()
    {
        _isBatchDue = true;
        if (_checkpointsInFlight.Values.All(static proposal => proposal.IsCompleted))
        {
            _checkpointsInFlight.Clear();
            ProposeCheckpoints();
        }
    }

    private void ProposeCheckpoints()
    {
        if (_checkpointsInFlight.Count > 0)
        {
            return;
        }

        var checkpoints = _clearing.Keys
            .Take(LeaseSettings.CheckpointsPerTickMax)
            .Select(static id => new LeaseCheckpoint(id, RemainingTtlSeconds: 0))
            .ToList();
        if (_isBatchDue && _settings.MayCheckpoint())
        {
            _isBatchDue = false;
            var overdue = _clock.TakeOverdue(LeaseTime, LeaseSettings.CheckpointsPerTickMax);
            foreach (var (id, remaining) in overdue.Where(due => !_clearing.ContainsKey(due.Id)))
            {
                _clock.Recorded(id, remaining);
                checkpoints.Add(new LeaseCheckpoint(id, remaining));
            }
        }

        foreach (var chunk in checkpoints.Chunk(LeaseSettings.CheckpointsPerEntryMax))
        {
            var applied = new CheckpointsApplied(++_checkpointProposals, [.. chunk]);
            var request = new LeaseCheckpointRequest(applied.Checkpoints)
            {
                FenceTerm = _term,
                KnownIndex = _knownIndex,
            };
            _checkpointsInFlight[applied.Proposal] = _proposer.Propose(request, Self, applied);
        }
    }

    private void ResumeRenewals(CheckpointsApplied applied)
    {
        if (!_checkpointsInFlight.Remove(applied.Proposal))
        {
            return;
        }

        foreach (var (id, remaining) in applied.Checkpoints)
        {
            if (remaining == 0 && _clearing.Remove(id, out var renewals))
            {
                _clock.Recorded(id, 0);
                renewals.ForEach(Resume);
            }
        }

        ProposeCheckpoints();
    }

    /// <summary>Passes the waiting renewals on to the next leader.</summary>
    private void AbandonCheckpoints()
    {
        foreach (var renewals in _clearing.Values)
        {
            renewals.ForEach(Resume);
        }

        _clearing.Clear();
        _checkpointsInFlight.Clear();
    }

    private sealed record CheckpointsApplied(long Proposal, ImmutableArray<LeaseCheckpoint> Checkpoints) : INodeMessage;
}
