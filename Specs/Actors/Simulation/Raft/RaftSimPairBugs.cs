using ActorEtcd.Raft;
using ActorEtcd.Raft.Arbiter;
using ActorEtcd.Specs.Support.Simulation;

namespace ActorEtcd.Specs.Actors.Simulation.Raft;

/// <summary>Plants the bugs of a pair, in the calls to the arbiter and in the state between two steps.</summary>
internal sealed class RaftSimPairBugs(RaftSimBug bug, SimArbiter arbiter)
{
    /// <param name="epoch">The caller's.</param>
    public ArbiterRecord? Execute(int store, ArbiterCall call, long epoch)
    {
        var found = arbiter.Find(call.Name, store);
        var seen = bug switch
        {
            RaftSimBug.LaterRecordIgnored when found?.Epoch > epoch => found with { Epoch = epoch },
            RaftSimBug.MissingRecordIsOpen => found ?? new ArbiterRecord(epoch, MemberId.None),
            _ => found,
        };
        switch (call)
        {
            case ArbiterCall.Create when bug == RaftSimBug.RecordCreatedOpen && found is null:
                arbiter.Write(store, call.Name, new ArbiterRecord(1, MemberId.None));
                return ArbiterRecord.Closed;
            case ArbiterCall.Swap swap when bug == RaftSimBug.SwapUnconditional && found is not null:
                return arbiter.Write(store, call.Name, swap.Next);
            case ArbiterCall.Swap swap when seen != found:
                return seen == swap.Expected ? arbiter.Write(store, call.Name, swap.Next) : seen;
            case ArbiterCall.Read:
                return seen;
            default:
                return arbiter.Execute(store, call);
        }
    }

    public void Receive(RaftState s, PeerMessage message, List<RaftEffect> fx)
    {
        var vouches = message is PeerMessage.RequestRecoveryStatus && !s.Pair.IsHolder
            && (bug == RaftSimBug.StalePeerVouches || (bug == RaftSimBug.PendingDropVouches && s.Pair.Epoch.IsNone));
        s.Pair.IsHolder |= vouches;
        RaftCore.Receive(s, message, fx);
        s.Pair.IsHolder &= !vouches;
    }

    public void Step(RaftState s, List<RaftEffect> fx, Action<RaftState, List<RaftEffect>> input)
    {
        var (epoch, wasHolder) = (s.Pair.Epoch, s.Pair.IsHolder);
        input(s, fx);
        var usesApplied = bug == RaftSimBug.AppliedEpochUsed
            || (bug == RaftSimBug.PendingRemovalIgnored && Membership.PendingVoters(s)?.IsVoter(s.Id) == false);
        if (usesApplied && s.Pair.Epoch != s.Configuration.Epoch)
        {
            (s.Pair.Epoch, s.Pair.IsHolder) = (s.Configuration.Epoch, wasHolder && epoch == s.Configuration.Epoch);
        }
    }

    /// <summary>Makes the swaps that the core withholds.</summary>
    public void Tick(RaftState s)
    {
        if (s.Pair is not { IsHolder: false, Record: { } record, Epoch: var epoch } || record.Epoch >= epoch.Number)
        {
            return;
        }

        var claims = bug == RaftSimBug.UnflushedEpochClaimed && s.Pair.Peer.HasFailed && s.Recovery is null
            && record.Admits(s.Id, epoch.Number);
        if (claims || (bug == RaftSimBug.OpenedBeforeCommit && s.Leading is not null))
        {
            var next = new ArbiterRecord(epoch.Number, claims ? s.Id : MemberId.None);
            s.Settings.Arbiter!.Begin(new ArbiterCall.Swap(epoch.Record, record, next), static _ => { });
        }
    }
}
