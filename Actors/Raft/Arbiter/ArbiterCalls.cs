namespace ActorEtcd.Raft.Arbiter;

/// <summary>
/// Chooses and paces a member's calls to the arbiter. One is awaited at a time, so results arrive in the record's own
/// order. A claim replaces any other call, and a read for its evidence any but a read that is still on time.
/// </summary>
internal sealed class ArbiterCalls(RaftSettings settings)
{
    private const int TimeoutPeriods = 5;
    private const int ReadPeriods = 10;
    private const string NotStored = "it has not stored the record";

    private (ArbiterCall? Call, TimeSpan Since) _awaited;
    private TimeSpan _endedAt;
    private TimeSpan _nextDeletionAt;
    private ulong _creating;
    private ulong _deleting;

    /// <summary>Why the last call failed; null if it did not.</summary>
    public string? Failure { get; private set; }

    /// <summary>Makes the next check read the record.</summary>
    public bool IsReadRequested { get; set; }

    /// <summary>Whether a requested read has no outcome yet.</summary>
    public bool IsBusy => IsReadRequested || _awaited.Call is not null;

    /// <summary>Whether the arbiter has just shown a record that this member could claim.</summary>
    public bool HasJustFoundOpen(RaftState s) =>
        s.Pair.Report == ArbiterReport.Ready && s.Now - _endedAt < settings.HealthPeriod;

    public void Check(RaftState s, List<RaftEffect> fx)
    {
        if (_awaited.Call is { } overdue && s.Now - _awaited.Since >= TimeoutPeriods * settings.HealthPeriod)
        {
            End(s, new ArbiterResponse(overdue.Id, Record: null, "it does not respond"));
        }

        if ((Claim(s) ?? (_awaited.Call is null ? Upkeep(s) ?? Deletion(s, fx) : null)) is { } call)
        {
            _awaited = (call with { Id = s.TakeContext() }, s.Now);
            IsReadRequested &= call is ArbiterCall.Delete;
            fx.Add(new RaftEffect.CallArbiter(_awaited.Call));
        }

        IsReadRequested &= !s.Pair.Epoch.IsNone;
    }

    /// <returns>The call, if it was a read or a swap whose outcome is now known.</returns>
    public ArbiterCall? End(RaftState s, ArbiterResponse response)
    {
        if (_awaited.Call is not { } call || call.Id != response.Id)
        {
            return null;
        }

        if (call is ArbiterCall.Read)
        {
            s.Pair.Evidence.ReadEnded(s, s.Now - _awaited.Since, hasFailed: response.Failure is not null);
        }

        _awaited = default;
        if (call is ArbiterCall.Delete)
        {
            var isDeleted = response.Failure is null && s.Pair.Named.Remove(call.Name);
            _nextDeletionAt = s.Now + ((isDeleted ? 0 : ReadPeriods) * settings.HealthPeriod);
            return null;
        }

        _endedAt = s.Now;
        if (call.Name == _creating && response.Failure is null)
        {
            Failure = response.Record == ArbiterRecord.Closed ? null : Failure ?? NotStored;
            (s.Pair.Schedule.Created, _creating) = (Failure is null ? call.Name : 0, 0);
            return null;
        }

        var wasIgnored = call is ArbiterCall.Swap swap && response.Record == swap.Expected
            && swap.Next != swap.Expected;
        Failure = response.Failure ?? (wasIgnored ? NotStored : null);
        return Failure is null ? call : null;
    }

    private ArbiterCall? Claim(RaftState s)
    {
        var pair = s.Pair;
        var isClaiming = _awaited.Call is ArbiterCall.Swap { Next.IsOpen: false };
        if (isClaiming || !MayRetry(s, settings.Grace))
        {
            return null;
        }

        if (pair.Evidence.NeedsRead)
        {
            // A concurrent call needs a new connection, whose handshakes make the read slow. ClaimEvidence would take
            // that for lost packets, and a healthy member would delay its claim.
            if (_awaited.Call is ArbiterCall.Read && !pair.Evidence.IsLate(s.Now - _awaited.Since))
            {
                return null;
            }

            pair.Evidence.ReadBegan();
            return new ArbiterCall.Read(pair.Epoch.Record);
        }

        // A holder finds another record only if the arbiter's store has gone back to a backup.
        var isWanted = pair.IsHolder
            ? pair.Record != PairRules.HeldHere(s)
            : pair.Peer.HasFailed && pair.Evidence.Suffices(s);
        return isWanted ? PairRules.Claim(s) : null;
    }

    private ArbiterCall? Upkeep(RaftState s)
    {
        var pair = s.Pair;
        var wouldDelayEvidence = pair.Evidence.AwaitsWrite && !s.Health.Disk.IsStalled(s.Now);
        if (wouldDelayEvidence || !MayRetry(s, settings.HealthPeriod))
        {
            return null;
        }

        if (pair.Schedule.AwaitsRecord(s))
        {
            // A name is created only once. A repeated call could be delayed until the record has been claimed and then
            // lost. It would create the record again, without the claim that keeps the outdated member out.
            var isNew = _creating == 0;
            _creating = isNew ? s.DrawRecordName() : _creating;
            return isNew ? new ArbiterCall.Create(_creating) : new ArbiterCall.Read(_creating);
        }

        var isUnknown = !pair.HasRead || PairRules.IsRolledBack(s, pair.Record);
        var isReadDue = !pair.Epoch.IsNone && (IsReadRequested || isUnknown || s.Now - _endedAt >= ReadInterval(s));
        return (ArbiterCall?)PairRules.Open(s) ?? (isReadDue ? new ArbiterCall.Read(pair.Epoch.Record) : null);
    }

    private TimeSpan ReadInterval(RaftState s)
    {
        var pair = s.Pair;
        var isAboutToOpen = pair.Record is { IsOpen: false } record && record.Epoch < pair.Epoch.Number;
        var isSteady = Failure is null && (pair.IsHolder || PairStatus.Of(s).Protection == Protection.Protected);

        // The result tells a follower whether it will take over, or should send its clients to the leader.
        var missesLeader = s.Leading is null && s.Now - s.LeaderHeardAt >= settings.ElectionTimeout / 2;
        return isSteady && missesLeader ? settings.Grace
            : isSteady ? ReadPeriods * settings.HealthPeriod
            : isAboutToOpen ? settings.Grace
            : settings.HealthPeriod;
    }

    /// <summary>A record that the log has given up would still admit a removed member or an older copy.</summary>
    private ArbiterCall.Delete? Deletion(RaftState s, List<RaftEffect> fx)
    {
        var name = s.Pair.Named.Keys.FirstOrDefault(named => named != s.Pair.Epoch.Record);
        var isSettled = s.Pair.ChangeIndex <= s.Log.AppliedIndex && s is { Leader.IsNone: false, Recovery: null };
        if (name == 0 || !isSettled || !s.Configuration.IsVoter(s.Id) || s.Now < _nextDeletionAt)
        {
            return null;
        }

        if (_deleting != name)
        {
            // A member that forgot in a crash that its peer's removal is committed would need the record again.
            // The write of the vote makes the commit index durable.
            (_deleting, s.WrittenCommit) = (name, s.Log.CommitIndex);
            fx.Add(new RaftEffect.WriteCommit(s.Log.CommitIndex));
            Terms.SetVote(s, s.Vote, fx);
        }

        return s.IsWritingVote ? null : new ArbiterCall.Delete(name);
    }

    private bool MayRetry(RaftState s, TimeSpan pause) => Failure is null || s.Now - _endedAt >= pause;
}
