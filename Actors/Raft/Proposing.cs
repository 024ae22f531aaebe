using System.Collections.Immutable;
using System.Runtime.InteropServices;
using ActorEtcd.Log;
using ActorEtcd.Messages;
using ActorEtcd.Raft.Arbiter;
using ActorEtcd.Raft.Flow;
using ActorEtcd.Wire;

namespace ActorEtcd.Raft;

/// <summary>
/// The leader appends proposals, a follower forwards them, and a member without a leader refuses them. A proposal is appended only in
/// the term in which it was made, which lets the request batcher retry it exactly once; see <see cref="TermEnded"/>.
/// </summary>
internal static class Proposing
{
    public static void Propose(
        RaftState s, ImmutableArray<ReadOnlyMemory<byte>> payloads, bool isReserved, List<RaftEffect> fx)
    {
        var refusal = s.Leading is not null ? RefusalOf(s) : s.Leader.IsNone ? ProposalRefusal.NoLeader : null;
        if (refusal is not null)
        {
            fx.Add(new RaftEffect.RefuseProposals(payloads, refusal.Value));
            return;
        }

        var admitted = Admit(s, payloads, isReserved, out var refused);
        if (!refused.IsEmpty)
        {
            fx.Add(new RaftEffect.RefuseProposals(refused, ProposalRefusal.Overloaded));
        }

        if (admitted.IsEmpty)
        {
            return;
        }

        if (s.Leading is not null)
        {
            s.HasProposed = true;
            Append(s, s.Leading, EntryKind.Command, admitted, fx);
        }
        else
        {
            fx.Add(new RaftEffect.Send(new PeerMessage.ForwardProposals(
                s.Id, s.Leader, s.Term, s.LaunchId, NextForward(s), admitted, isReserved)));
        }
    }

    /// <summary>The largest proposal that this member appends or forwards now, after so many more bytes.</summary>
    public static long BytesMax(RaftState s, bool isReserved, long moreBytes = 0)
    {
        if (s.Leading is null)
        {
            return isReserved ? long.MaxValue : s.Flow.ForwardBytesMax;
        }

        var bytesMax = ReservedCapacity.Limit(s.Settings.UncommittedBytesMax, isReserved);
        var entriesMax = ReservedCapacity.Limit(s.Settings.UnappliedEntriesMax, isReserved);
        var isQuorumBehind = s.Log.UncommittedBytes > bytesMax;
        var isDiskBehind = s.Persist.Bytes > bytesMax && s.Health.Disk.IsStalled(s.Now);
        var isApplierBehind = s.Log.CommitIndex - s.Log.AppliedIndex > entriesMax;
        return isQuorumBehind || isDiskBehind || isApplierBehind
            ? 0
            : FlowControl.ProposalBytesMax(s, isReserved, moreBytes);
    }

    /// <summary>Called before the term advances.</summary>
    public static void EndTerm(RaftState s, List<RaftEffect> fx)
    {
        if (s.HasProposed)
        {
            s.HasProposed = false;
            fx.Add(new RaftEffect.EndTerm(s.Term));

            // The batcher will retry these proposals, and a late refusal would make it retry them a second time.
            s.RefusedForwards.IgnoreThrough(s.ForwardSequence);
        }
    }

    /// <summary>
    /// Handles forwarded proposals. They are never forwarded again, because two members with stale views of the leader would loop them.
    /// </summary>
    public static void OnForwarded(RaftState s, PeerMessage.ForwardProposals m, List<RaftEffect> fx)
    {
        if (!IsNewBatch(s, m, m.LeaderTerm, (m.Origin, m.Sequence), m.Payloads, fx))
        {
            return;
        }

        var refusal = s.Leading is null || m.LeaderTerm != s.Term ? ProposalRefusal.NoLeader : RefusalOf(s);
        var refused = m.Payloads;
        if (refusal is null && Admit(s, m.Payloads, m.IsReserved, out refused) is { IsEmpty: false } admitted)
        {
            Append(s, s.Leading!, EntryKind.Command, admitted, fx);
            CommitNotices.Await(s, m.From, s.Log.LastIndex, fx);
        }

        if (!refused.IsEmpty)
        {
            fx.Add(new RaftEffect.Send(new PeerMessage.ForwardedProposalsRefused(
                s.Id, m.From, refusal ?? ProposalRefusal.Overloaded, m.Origin, m.Sequence, refused)));
        }
    }

    public static void ProposeConfigurationChange(
        RaftState s, ReadOnlyMemory<byte> change, List<RaftEffect> fx)
    {
        if (s.Leading is null && !s.Leader.IsNone)
        {
            fx.Add(new RaftEffect.Send(new PeerMessage.ForwardConfigurationChange(
                s.Id, s.Leader, s.Term, s.LaunchId, NextForward(s), change)));
            return;
        }

        var refusal = RefusalOfChange(s, change);
        if (refusal is null)
        {
            s.HasProposed = true;
            AppendConfigurationChange(s, s.Leading!, change, fx);
        }
        else
        {
            fx.Add(new RaftEffect.RefuseProposals([change], refusal.Value));
        }
    }

    public static void OnForwardedChange(
        RaftState s, PeerMessage.ForwardConfigurationChange m, List<RaftEffect> fx)
    {
        if (!IsNewBatch(s, m, m.LeaderTerm, (m.Origin, m.Sequence), [m.Change], fx))
        {
            return;
        }

        var refusal = m.LeaderTerm != s.Term ? ProposalRefusal.NoLeader : RefusalOfChange(s, m.Change);
        if (refusal is null)
        {
            AppendConfigurationChange(s, s.Leading!, m.Change, fx);
            CommitNotices.Await(s, m.From, s.Log.LastIndex, fx);
        }
        else
        {
            fx.Add(new RaftEffect.Send(
                new PeerMessage.ForwardedProposalsRefused(s.Id, m.From, refusal.Value, m.Origin, m.Sequence, [m.Change])));
        }
    }

    /// <summary>A refusal causes a retry, so a duplicate refusal must be ignored.</summary>
    public static void OnRefused(RaftState s, PeerMessage.ForwardedProposalsRefused m, List<RaftEffect> fx)
    {
        if (m.Origin == s.LaunchId && s.RefusedForwards.TryTake(m.Sequence))
        {
            if (m is { Reason: ProposalRefusal.Overloaded, Payloads.IsEmpty: false })
            {
                // Until the next heartbeat says more.
                s.Flow.LeaderRefusesFrom(m.Payloads.Min(static payload => payload.Length));
            }

            fx.Add(new RaftEffect.RefuseProposals(m.Payloads, m.Reason));
        }
        else
        {
            fx.Add(new RaftEffect.Ignore(m, $"the refusal of batch {m.Sequence} is a duplicate or obsolete"));
        }
    }

    private static long NextForward(RaftState s)
    {
        s.HasProposed = true;
        return ++s.ForwardSequence;
    }

    public static void AppendConfigurationChange(
        RaftState s, Leadership leading, ReadOnlyMemory<byte> change, List<RaftEffect> fx)
    {
        Append(s, leading, EntryKind.ConfigurationChange, [change], fx);
        leading.PendingConfigurationIndex = s.Log.LastIndex;
        leading.CommitLimit = s.Log.LastIndex;
        if (s.Configuration.IsSoleVoter(s.Id) && s.Incarnations is { } known)
        {
            // A copy of this directory from before the change is a quorum by itself, and would accept writes that its
            // new peers never see. Without a new incarnation here, they could not tell that copy from this launch.
            known.IsRenewed = false;
        }
    }

    /// <summary>The entry that opens a leader's term: committing it commits everything before it.</summary>
    public static void AppendNoOp(RaftState s, Leadership leading, List<RaftEffect> fx) =>
        Append(s, leading, EntryKind.NoOp, [s.Settings.Incarnations is { } launch ? TermHistory.Encode(launch.Nonce) : ReadOnlyMemory<byte>.Empty], fx);

    // A member forgets in a restart which batches it has appended. If it refused a batch for a term of an earlier
    // launch, the sender would propose it again, and a write that is already in the log would be applied twice. So such
    // a batch is neither appended nor refused.
    private static bool IsNewBatch(
        RaftState s,
        PeerMessage m,
        long leaderTerm,
        (long Origin, long Sequence) batch,
        ImmutableArray<ReadOnlyMemory<byte>> payloads,
        List<RaftEffect> fx)
    {
        var (origin, sequence) = batch;
        if (leaderTerm <= s.EarlierLaunchesTerm)
        {
            fx.Add(new RaftEffect.Ignore(m, $"batch {sequence} is for the leader of term {leaderTerm}, which may have been an earlier run of this member"));
            return false;
        }

        var isNew = s.ForwardedFrom.TryTake(m.From, origin, sequence, out var wasOvertaken);
        if (wasOvertaken)
        {
            // A later batch has overtaken this one. If this one had the put of a cancelled Lock call, and the later one
            // the delete that cleans up after it, appending it now would leave a key that blocks the lock. After the
            // refusal, the sender repeats only the requests whose callers still wait.
            fx.Add(new RaftEffect.Send(new PeerMessage.ForwardedProposalsRefused(
                s.Id, m.From, ProposalRefusal.NoLeader, origin, sequence, payloads)));
        }
        else if (!isNew)
        {
            fx.Add(new RaftEffect.Ignore(m, $"batch {sequence} may be a duplicate"));
        }

        return isNew;
    }

    /// <summary>Allows one change at a time, for the voters that it was checked against. A lagging learner could stall commits as a voter.</summary>
    private static ProposalRefusal? RefusalOfChange(RaftState s, ReadOnlyMemory<byte> change)
    {
        if (s.Leading is null)
        {
            return ProposalRefusal.NoLeader;
        }

        if (s.Leading.PendingConfigurationIndex > s.Log.AppliedIndex)
        {
            return ProposalRefusal.ConfigurationChangePending;
        }

        try
        {
            var decoded = ConfigurationChangeCodec.Decode(change);
            return decoded.CheckedVoters != 0 && decoded.CheckedVoters != ConfigurationChange.Fingerprint(s.Configuration.Voters) ? ProposalRefusal.VotersChanged
                : PromotesLaggingLearner(s, s.Leading, decoded) ? ProposalRefusal.LearnerNotReady
                : PairRules.StrandsHolder(s, decoded) ? ProposalRefusal.Alone
                : RefusalOfReserved(s, change);
        }
        catch (MalformedMessageException)
        {
            // A malformed change is skipped by every member when it is applied.
            return RefusalOfReserved(s, change);
        }
    }

    /// <summary>A learner is ready when it holds nine tenths of the leader's log (etcd: <c>readyPercentThreshold</c>).</summary>
    private static bool PromotesLaggingLearner(RaftState s, Leadership leading, ConfigurationChange change) =>
        change.Kind == ConfigurationChangeKind.AddVoter
        && s.Configuration.IsLearner(change.Member)
        && leading.Find(change.Member) is { } learner
        && learner.Match * 10 < leading.Find(s.Id)!.Match * 9;

    private static ProposalRefusal? RefusalOf(RaftState s) =>
        s.Transfer is null ? null : ProposalRefusal.LeadershipTransfer;

    private static ProposalRefusal? RefusalOfReserved(RaftState s, ReadOnlyMemory<byte> change) => RefusalOf(s)
        ?? (Admit(s, [change], isReserved: true, out _).IsEmpty ? ProposalRefusal.Overloaded : null);

    private static ImmutableArray<ReadOnlyMemory<byte>> Admit(
        RaftState s,
        ImmutableArray<ReadOnlyMemory<byte>> payloads,
        bool isReserved,
        out ImmutableArray<ReadOnlyMemory<byte>> refused) =>
        FlowControl.Admit(payloads, moreBytes => BytesMax(s, isReserved, moreBytes), out refused);

    /// <summary>The write to this disk and the sends to the others begin together; the write is not awaited.</summary>
    private static void Append(
        RaftState s,
        Leadership leading,
        EntryKind kind,
        ImmutableArray<ReadOnlyMemory<byte>> payloads,
        List<RaftEffect> fx)
    {
        var entries = new LogEntry[payloads.Length];
        var usersChangedAt = Math.Max(leading.UsersChangedAt, leading.TermStartIndex);
        for (var i = 0; i < entries.Length; i++)
        {
            var (index, data) = (s.Log.LastIndex + 1 + i, payloads[i]);
            data = kind == EntryKind.Command ? ConditionalCommand.Resolve(data, index, ref usersChangedAt) : data;
            entries[i] = new LogEntry(index, s.Term, kind, data);
            if (kind == EntryKind.Command && CommandCodec.IsControl(data))
            {
                leading.LastControlIndex = entries[i].Index;
            }
        }

        leading.UsersChangedAt = usersChangedAt;
        Committing.AppendAndWrite(
            s, ImmutableCollectionsMarshal.AsImmutableArray(entries), s.Log.CommitIndex, fx);
        Replication.SendToAll(s, leading, fx);
    }
}
