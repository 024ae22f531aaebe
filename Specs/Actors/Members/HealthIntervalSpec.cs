using ActorEtcd.Dispatch;
using ActorEtcd.Members;
using ActorEtcd.Raft.Health;
using ActorEtcd.Raft.Shell;
using ActorEtcd.Specs.Support;
using Akka.Actor;
using Akka.TestKit;
using Xunit;

namespace ActorEtcd.Specs.Actors.Members;

/// <summary>Scripts for etcd wait five seconds between membership changes.</summary>
public sealed class HealthIntervalSpec() : LongTimeoutTestKit(VirtualTimeScheduler.Config)
{
    private static readonly MemberId Self = new(1);
    private static readonly MemberId Other = new(2);
    private static readonly MemberTable Table = MemberTable.Of(7, [new(Self, "one", ["http://127.0.0.1:1"], []), new(Other, "two", ["http://127.0.0.1:2"], [])]);

    [Theory]
    [InlineData(4900, EtcdError.Unhealthy)]
    [InlineData(5100, EtcdError.None)]
    public async Task Peer_that_connects_just_after_a_probe_is_healthy_five_seconds_later(int connectedForMilliseconds, EtcdError expected)
    {
        const int ConnectedAt = 2000;
        const int ProbeInterval = 500;
        const int Step = 100;
        IActorRef members = ActorOfAsTestActorRef<MembersActor>(
            MembersActor.Props(Self, static () => Table, new PeerReachability(), new PeerBook(Table), new QuorumStanding(new RaftStatusHolder()), TimeSpan.FromMinutes(1), ActorRefs.Nobody), TestActor);
        for (int now = Step; now <= ConnectedAt + connectedForMilliseconds; now += Step)
        {
            // The actor may start on another thread, and must have read the clock before it moves.
            await members.Ask<ActorIdentity>(new Identify(now));
            ((TestScheduler)Sys.Scheduler).Advance(TimeSpan.FromMilliseconds(Step));
            if (now > ConnectedAt && now % ProbeInterval == 0)
            {
                members.Tell(new MemberAlive(Table.ClusterId, Other, now / ProbeInterval));
            }
        }

        var check = new Pending<EtcdError>();
        members.Tell(new CheckReconfiguration(new MemberChange.Add(new Member(new MemberId(9), string.Empty, ["http://127.0.0.1:9"], []), 1), check));
        Assert.Equal(expected, await check.Completion);
    }
}
