using ActorEtcd.Log;

namespace ActorEtcd.Raft.Arbiter;

/// <summary>
/// When a leader appends an epoch: to add or drop the arbiter, to replace a lost record, to readmit the peer, and to
/// outdate copies of the data directories. Appending one is always safe, but needs the peer to commit.
/// </summary>
internal sealed class EpochSchedule(RaftSettings settings)
{
    private const int ReadmitTimeouts = 3;
    private const int DoublingsMax = 3;

    /// <summary>A failure this soon after a readmission doubles the wait for the next.</summary>
    private const int RelapsePeriods = 10;

    /// <summary>
    /// The record admits any copy of a directory that was made in its current epoch. If an epoch never ended, a member
    /// that was put back to an old copy could claim the record while its peer is down, and serve without the later
    /// writes. So a leader that has committed writes begins a new epoch after this many health periods.
    /// </summary>
    private const int RenewalPeriods = 60;

    /// <summary>A peer often notices a wiped arbiter only as it reads the new record, and doubts that.</summary>
    private const int NewRecordPeriods = 3;

    private (long Term, long Index, TimeSpan At) _begun;
    private TimeSpan? _readmittedAt;
    private int _doublings;

    /// <summary>A closed record that this member has created and that no entry names yet, or 0.</summary>
    public ulong Created { get; set; }

    /// <summary>Whether the next epoch waits for <see cref="Created"/>.</summary>
    public bool AwaitsRecord(RaftState s) => Created == 0 && MayAppend(s) && IsWanted(s) && LacksRecord(s.Pair);

    public void Claimed(TimeSpan now)
    {
        var isRelapse = now - _readmittedAt < RelapsePeriods * settings.HealthPeriod;
        _doublings = isRelapse ? Math.Min(_doublings + 1, DoublingsMax) : 0;
    }

    public void Check(RaftState s, List<RaftEffect> fx)
    {
        if (!MayAppend(s) || Next(s) is var next && next == s.Pair.Epoch)
        {
            return;
        }

        _readmittedAt = s.Pair.IsHolder ? s.Now : _readmittedAt;
        Created = next.Record == Created ? 0 : Created;
        var change = new ConfigurationChange(ConfigurationChangeKind.SetEpoch, s.Id, Bytes.Empty) { Epoch = next };
        Proposing.AppendConfigurationChange(s, s.Leading!, ConfigurationChangeCodec.Encode(change), fx);
        _begun = (s.Term, s.Log.LastIndex, s.Now);
    }

    private static bool IsWanted(RaftState s) =>
        s.Pair.IsConfigured && Arbitration.PeerReport(s) != ArbiterReport.NotConfigured;

    private static bool LacksRecord(PairState pair) =>
        pair.Epoch.IsNone || (pair.HasRead && (pair.Record is null || pair.Record.Epoch > pair.Epoch.Number));

    private bool MayAppend(RaftState s)
    {
        var timeouts = s.Pair.IsHolder && !s.Health.IsStopping ? ReadmitTimeouts << _doublings : 0;
        return s is { Leading: { } leading, Transfer: null, Recovery: null }
            && s.Log.AppliedIndex >= Math.Max(leading.TermStartIndex, leading.PendingConfigurationIndex)
            && s.Now - s.Pair.Peer.HealthySince >= timeouts * settings.ElectionTimeout;
    }

    private ArbiterEpoch Next(RaftState s)
    {
        var (pair, epoch) = (s.Pair, s.Pair.Epoch);
        var following = epoch with { Number = epoch.Number + 1 };

        // A peer that alone has noticed a restore of the arbiter trusts the record again in the next epoch.
        var isPeerBlocked = Arbitration.PeerReport(s) == ArbiterReport.Blocked;
        var needsRenewal = s.Log.CommitIndex > _begun.Index || isPeerBlocked;
        var periods = isPeerBlocked && epoch.Number == 1 ? NewRecordPeriods : RenewalPeriods;
        var hasAged = needsRenewal && s.Now - _begun.At >= periods * settings.HealthPeriod;
        var isSpent = pair.Record is { } record && record.Epoch == epoch.Number
            && (!record.IsOpen || _begun.Term != s.Term || hasAged);

        // Any change of epoch ends the holder's right to commit alone. If the peer failed again before it had stored
        // the change, the holder could claim only a following epoch of the same record, and would otherwise stop. So
        // it readmits its peer before it drops or replaces the record.
        return pair.IsHolder ? following
            : !IsWanted(s) ? ArbiterEpoch.None
            : LacksRecord(pair) && Created != 0 ? new ArbiterEpoch(Created, 1)
            : isSpent ? following
            : epoch;
    }
}
