using ActorEtcd.Log;
using ActorEtcd.Raft;
using ActorEtcd.Raft.Arbiter;
using ActorEtcd.Raft.Health;
using ActorEtcd.Raft.Recovery;
using Xunit;
using static ActorEtcd.Specs.Actors.Raft.CoreMember;

namespace ActorEtcd.Specs.Actors.Raft;

/// <summary>Member 1 of a pair in epoch 1, on the pure core. The spec is also its arbiter.</summary>
internal sealed class PairMember : IArbiter
{
    public const ulong RecordName = 7;

    public PairMember(LogRecovered? recovered = null, IIncarnationStore? incarnations = null)
    {
        Core = new CoreMember(voters: 2, recovered: recovered, adjust: settings => settings with
        {
            Arbiter = this,
            Incarnations = incarnations,
            InitialConfiguration = settings.InitialConfiguration with { Epoch = new(RecordName, 1) },
        });
    }

    public CoreMember Core { get; }

    public RaftState State => Core.State;

    /// <summary>The newest call, until the spec responds to it.</summary>
    public ArbiterCall? Call { get; private set; }

    public bool IsClaiming => Call is ArbiterCall.Swap { Next.IsOpen: false };

    public PairReason Reason => PairStatus.Of(State).Reason;

    public static ArbiterRecord OpenAt(long epoch) => new(epoch, MemberId.None);

    public static PairMember FollowerThatRead(ArbiterRecord? record) =>
        new PairMember().Receive(Append(1, 0, 0, 0, Entry(1, 1))).Settle().Tick().Respond(record);

    public static PairMember LeaderThatRead(ArbiterRecord? record)
    {
        var member = new PairMember();
        member.Core.LeadOpenly();
        return member.Settle().Tick().Respond(record);
    }

    public static PairMember Holder() => LeaderThatRead(OpenAt(1)).LosePeer().Succeed();

    public static byte[] Encoded(ConfigurationChangeKind kind, MemberId member, ArbiterEpoch epoch = default) =>
        ConfigurationChangeCodec.Encode(new(kind, member, Bytes.Empty) { Epoch = epoch });

    public void Begin(ArbiterCall call, Action<ArbiterResponse> respond) => Call = call;

    public PairMember Do(Action<RaftState, List<RaftEffect>> input)
    {
        foreach (var effect in Core.Do(input).Effects.OfType<RaftEffect.CallArbiter>())
        {
            Begin(effect.Call, static _ => { });
        }

        return this;
    }

    public PairMember Receive(PeerMessage message) => Do((s, fx) => RaftCore.Receive(s, message, fx));

    /// <summary>The leader of term 1 appends the change as entry 2, which is neither durable nor committed.</summary>
    public PairMember ReceiveChange(byte[] change) =>
        Receive(Append(1, 1, 1, 0, new LogEntry(2, 1, EntryKind.ConfigurationChange, change)));

    public PairMember Propose(byte[] change) => Do((s, fx) => RaftCore.ProposeConfigurationChange(s, change, fx));

    public PairMember SuspectPeer() => Do(static (s, fx) => RaftCore.PeerDown(s, Second, fx));

    public PairMember LosePeer() => SuspectPeer().Prove();

    public PairMember Flush() => Do(static (s, fx) => RaftCore.Persisted(s, s.Persist.Requested, fx));

    /// <summary>Completes the fsync and the reads that precede a claim, if the member has asked for them.</summary>
    public PairMember Prove()
    {
        if (State.Pair.Evidence.AwaitsWrite)
        {
            Flush();
            while (Call is ArbiterCall.Read)
            {
                Respond(State.Pair.Record);
            }
        }

        return this;
    }

    public PairMember Tick(double milliseconds = 100)
    {
        Core.After(milliseconds);
        return Do(State.Leading is null ? RaftCore.ArbiterTimeout : RaftCore.HeartbeatTimeout);
    }

    /// <summary>For each of the heartbeats, the follower stores everything and reports that it is healthy.</summary>
    public PairMember TickWithPeer(int heartbeats, ArbiterReport arbiter = ArbiterReport.Ready)
    {
        var report = new FollowerReport(CanLead: true, 0, TimeSpan.Zero, 0) { Arbiter = arbiter };
        for (var i = 0; i < heartbeats; i++)
        {
            Core.Accept(Second, State.Log.LastIndex);
            Receive(new PeerMessage.HeartbeatReply(Second, Me, State.Term, 0, 0, State.Now.Ticks, report));
            Settle().Tick();
        }

        return this;
    }

    public PairMember Respond(ArbiterRecord? record, string? failure = null, int restores = 0)
    {
        var response = new ArbiterResponse(Assert.IsAssignableFrom<ArbiterCall>(Call).Id, record, failure);
        Call = null;
        return Do((s, fx) => RaftCore.ArbiterResponded(s, response with { Restores = restores }, fx));
    }

    public PairMember Succeed() => Respond(Assert.IsType<ArbiterCall.Swap>(Call).Next);

    /// <summary>Flushes the log and applies what is committed.</summary>
    public PairMember Settle()
    {
        Flush();
        while (State.Log.AppliedIndex < State.Log.CommitIndex)
        {
            var entry = State.Log[State.Log.AppliedIndex + 1];
            if (entry.Kind == EntryKind.ConfigurationChange)
            {
                var next = ConfigurationTransition.Apply(State.Configuration, entry);
                Core.Do((s, fx) => RaftCore.ConfigurationApplied(s, next, fx));
            }

            Core.Applied(entry.Index);
        }

        return this;
    }
}
