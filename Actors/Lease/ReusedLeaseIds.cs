namespace ActorEtcd.Lease;

/// <summary>
/// Finds the leases whose checkpoint may be meant for an earlier lease with the same id: the leader can propose one
/// while a revoke and a new grant are in its log and not applied yet. An entry that clears the checkpoint ends the
/// doubt, because it follows all such proposals.
/// </summary>
internal sealed class ReusedLeaseIds
{
    /// <summary>Several times the expiries that can be in flight between that revoke and the grant.</summary>
    private const int RemovedKept = 8 * LeaseSettings.RevokesInFlightMax;

    private readonly HashSet<LeaseId> _reused = [];
    private HashSet<LeaseId> _removed = [];
    private HashSet<LeaseId> _removedEarlier = [];

    public bool Contains(LeaseId id) => _reused.Contains(id);

    public void Observe(LeaseChange change)
    {
        switch (change)
        {
            case LeaseChange.Granted when _removed.Contains(change.Id) || _removedEarlier.Contains(change.Id):
                _reused.Add(change.Id);
                break;
            case LeaseChange.Checkpointed { RemainingTtlSeconds: 0 }:
                _reused.Remove(change.Id);
                break;
            case LeaseChange.Removed:
                _reused.Remove(change.Id);
                if (_removed.Count == RemovedKept)
                {
                    (_removedEarlier, _removed) = (_removed, _removedEarlier);
                    _removed.Clear();
                }

                _removed.Add(change.Id);
                break;
            default:
                break;
        }
    }
}
