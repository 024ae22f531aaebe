namespace ActorEtcd.Lease;

/// <summary>
/// Notices that many renewals arrive late. An overdue lease then probably has a live holder, and a checkpoint would
/// make its renewal wait for the log, which would make further leases overdue.
/// </summary>
internal sealed class RenewalBacklog
{
    /// <summary>This many late renewals within <see cref="LeaseSettings.CheckpointInterval"/> are a backlog.</summary>
    public const int LateRenewalsMin = 100;

    private (TimeSpan Since, int Count) _late;

    /// <summary>Checkpoints wait until then.</summary>
    public TimeSpan Until { get; private set; }

    public void RenewedLate(TimeSpan now)
    {
        var isCounting = _late.Count > 0 && now - _late.Since < LeaseSettings.CheckpointInterval;
        _late = isCounting ? (_late.Since, _late.Count + 1) : (now, 1);
        if (_late.Count == LateRenewalsMin)
        {
            (Until, _late) = (now + LeaseSettings.CheckpointInterval, default);
        }
    }
}
