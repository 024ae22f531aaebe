using ActorEtcd.Log;

namespace ActorEtcd.Raft.Arbiter;

/// <summary>
/// The rules that let one of two voters continue alone without losing a write. None depends on time, and
/// <c>Specs/Model</c> checks them. The other classes of this folder only decide when to use them.
/// </summary>
internal static class PairRules
{
    /// <summary>The other voter; none unless this member is one of exactly two.</summary>
    public static MemberId PeerOf(RaftState s) => s.Configuration.Voters switch
    {
        [var one, var other] when one == s.Id => other,
        [var one, var other] when other == s.Id => one,
        _ => MemberId.None,
    };

    /// <summary>
    /// A member's epoch is that of the last configuration in its log, committed or not, and a claim ends with its
    /// epoch. Otherwise the former holder would still commit alone when its peer has claimed the next epoch. Call it
    /// whenever that configuration may have changed, before a quorum is counted again.
    /// </summary>
    public static void FollowLog(RaftState s)
    {
        var (pair, last) = (s.Pair, s.Configuration);
        pair.ChangeIndex = 0;
        Remember(last.Epoch);
        for (var index = s.Log.AppliedIndex + 1; index <= s.Log.LastIndex; index++)
        {
            if (s.Log[index].Kind == EntryKind.ConfigurationChange)
            {
                (last, pair.ChangeIndex) = (ConfigurationTransition.Apply(last, s.Log[index]), index);
                Remember(last.Epoch);
            }
        }

        var epoch = EpochOf(s, last);
        pair.IsHolder &= epoch == pair.Epoch;
        pair.Epoch = epoch;

        void Remember(ArbiterEpoch named)
        {
            if (!named.IsNone)
            {
                pair.Named[named.Record] = Math.Max(named.Number, pair.Named.GetValueOrDefault(named.Record));
            }
        }
    }

    /// <summary>The swap that makes this member the holder; null if the rules forbid it.</summary>
    public static ArbiterCall.Swap? Claim(RaftState s) =>
        s.Pair.Record is { } record && record.Admits(s.Id, s.Pair.Epoch.Number) && MayHold(s)
        && !IsRolledBack(s, record)
            ? new ArbiterCall.Swap(s.Pair.Epoch.Record, record, HeldHere(s))
            : null;

    /// <summary>
    /// A record from a backup of the arbiter may hide a claim, and counts as missing. It shows by its age, because an
    /// epoch begins only once the record has reached the one before it. After a restore that this member has noticed,
    /// only a record of a later epoch is known to be new. The holder knows better, and claims the record again.
    /// </summary>
    public static bool IsRolledBack(RaftState s, ArbiterRecord? record)
    {
        var epoch = s.Pair.Epoch;
        var isDoubted = s.Pair.Doubted.TryGetValue(epoch.Record, out var doubted) && record?.Epoch <= doubted;
        return !s.Pair.IsHolder && (isDoubted || record?.Epoch < epoch.Number - 1);
    }

    /// <summary>Whether the call's result makes this member the holder. One for another epoch does not.</summary>
    public static bool Grants(RaftState s, ArbiterCall call, ArbiterRecord? result) =>
        call is ArbiterCall.Swap swap && swap.Name == s.Pair.Epoch.Record
        && swap.Next == HeldHere(s) && result == swap.Next && MayHold(s);

    /// <summary>
    /// The swap that lets either member claim; null if the rules forbid it. The leader must have committed its epoch
    /// first. Otherwise its peer may hold the record in the epoch before, and have written alone. Opening would erase
    /// that claim, and this member could then claim the record without those writes. While the record is in an earlier
    /// epoch, nobody has been alone in this one, so a committed entry of it is on both members.
    /// </summary>
    public static ArbiterCall.Swap? Open(RaftState s)
    {
        var (pair, epoch) = (s.Pair, s.Pair.Epoch);
        var isCommitted = s.Leading is not null && s.Recovery is null && pair.ChangeIndex <= s.Log.AppliedIndex;
        return isCommitted && !pair.IsHolder && pair.Record is { } record && record.Epoch < epoch.Number
            && !IsRolledBack(s, record)
            ? new ArbiterCall.Swap(epoch.Record, record, new ArbiterRecord(epoch.Number, MemberId.None))
            : null;
    }

    /// <summary>
    /// Whether this member's log may stand in for the one that the other has lost. In a pair only the holder's may,
    /// because the lost one could have had writes that were made alone.
    /// </summary>
    public static bool MayVouchFor(RaftState s, MemberId recovering) =>
        s.Pair.IsHolder || recovering != PeerOf(s) || (s.Pair.Epoch.IsNone && s.Configuration.Epoch.IsNone);

    /// <summary>
    /// Whether this member continues alone, and the change would end its epoch. Appending the change would end its
    /// right to commit alone, so the cluster would stop until the peer returns. The leader refuses such a change.
    /// </summary>
    public static bool StrandsHolder(RaftState s, ConfigurationChange change) =>
        s.Pair.IsHolder && EpochOf(s, ConfigurationTransition.Apply(s.Configuration, change)) != s.Pair.Epoch;

    public static ArbiterRecord HeldHere(RaftState s) => new(s.Pair.Epoch.Number, s.Id);

    /// <summary>A member that is removing its peer keeps its epoch, so that it can commit that alone.</summary>
    private static ArbiterEpoch EpochOf(RaftState s, RaftConfiguration last) =>
        last.IsSoleVoter(s.Id) ? s.Configuration.Epoch : last.Epoch;

    /// <summary>A claim of an epoch that a crash takes from the log would lock out both members.</summary>
    private static bool MayHold(RaftState s)
    {
        var hasItsData = s is { Recovery: null, Install: null, Incarnations: not { ConflictWith.IsNone: false } };
        var isDurable = s.Pair.ChangeIndex <= s.Log.DurableIndex && !Membership.HasUnflushedChange(s);
        return hasItsData && isDurable && !PeerOf(s).IsNone && !Membership.HasUnappliedChange(s);
    }
}
