using ActorEtcd.Dispatch;
using ActorEtcd.Members;
using ActorEtcd.Raft;
using ActorEtcd.Raft.Health;
using ActorEtcd.Raft.Shell;
using ActorEtcd.Specs.Actors.Raft;
using ActorEtcd.Specs.Support;
using Akka.Actor;
using Xunit;

namespace ActorEtcd.Specs.Actors.Members;

/// <summary>The members actor's responses, and which senders it accepts.</summary>
public sealed class MembersActorSpec : LongTimeoutTestKit
{
    private const ulong ClusterId = 7;
    private static readonly MemberId Self = new(1);
    private static readonly MemberId Other = new(2);
    private static readonly MemberId Gone = new(3);

    private static readonly Member[] Members =
    [
        new(Self, "one", ["http://127.0.0.1:1"], []),
        new(Other, "two", ["http://127.0.0.1:2"], []),
    ];

    private static readonly MemberTable Table = MemberTable.Of(ClusterId, Members) with { Removed = [Gone] };

    private readonly PeerReachability _reachability = new();
    private readonly RaftStatusHolder _status = new();
    private readonly IActorRef _members;

    public MembersActorSpec()
        : base("")
    {
        _members = ActorOfAsTestActorRef<MembersActor>(
            MembersActor.Props(Self, static () => Table, _reachability, new PeerBook(Table), new QuorumStanding(_status), TimeSpan.FromMinutes(1), ActorRefs.Nobody), TestActor);
    }

    [Fact]
    public void Probe_of_a_member_that_does_not_serve_yet_reports_unready()
    {
        _members.Tell(new ProbeMember(ClusterId, Other, Self, 5), TestActor);
        Assert.Equal(new MemberAlive(ClusterId, Self, 5, IsUnready: true), ExpectMsg<MemberAlive>());
    }

    [Theory]
    [InlineData(9, false)]
    [InlineData(10, true)]
    public void Probe_of_a_serving_member_reports_unready_only_if_it_lacks_committed_entries(long committed, bool isUnready)
    {
        _status.Serving.Observe(new CoreMember(3).State);
        _status.Serving.Published();
        _status.Current = RaftStatus.Unknown with { DurableIndex = 9 };
        _members.Tell(new ProbeMember(ClusterId, Other, Self, 5, committed), TestActor);
        Assert.Equal(new MemberAlive(ClusterId, Self, 5, isUnready), ExpectMsg<MemberAlive>());
    }

    [Fact]
    public void Removed_member_is_notified_that_it_was_removed()
    {
        _members.Tell(new ProbeMember(ClusterId, Gone, Self, 5), TestActor);
        Assert.Equal(Gone, ExpectMsg<MemberRemoved>().Member);
    }

    [Fact]
    public void Notice_of_its_own_removal_goes_to_the_parent_when_it_is_of_this_cluster()
    {
        _members.Tell(new MemberRemoved(ClusterId + 1, Self));
        _members.Tell(new MemberRemoved(ClusterId, Other));
        _members.Tell(new MemberRemoved(ClusterId, Self));
        Assert.Equal(Self, ExpectMsg<MemberRemoved>().Member);
        ExpectNoMsg(TimeSpan.Zero);
    }

    [Fact]
    public void Notice_of_its_own_removal_is_ignored_while_it_has_a_quorum()
    {
        _members.Tell(new LeadershipChanged(Other, 2));
        _members.Tell(new MemberRemoved(ClusterId, Self));
        _members.Tell(new ProbeMember(ClusterId, Other, Self, 1), TestActor);
        ExpectMsg<MemberAlive>();
    }

    [Fact]
    public void Probe_of_another_cluster_or_for_another_member_is_not_served()
    {
        _members.Tell(new ProbeMember(ClusterId + 1, Other, Self, 1), TestActor);
        _members.Tell(new ProbeMember(ClusterId, Other, new MemberId(9), 2), TestActor);
        _members.Tell(new ProbeMember(ClusterId, Other, Self, 3), TestActor);
        Assert.Equal(3, ExpectMsg<MemberAlive>().Number);
    }

    [Fact]
    public async Task Change_is_checked_by_what_is_known_of_the_others()
    {
        var check = new Pending<EtcdError>();
        var added = new Member(new MemberId(9), string.Empty, ["http://127.0.0.1:9"], []);
        _members.Tell(new CheckReconfiguration(new MemberChange.Add(added, 1), check));
        Assert.Equal(EtcdError.Unhealthy, await check.Completion);
    }

    [Fact]
    public async Task Member_whose_connection_broke_has_to_respond_for_a_while_before_it_counts_again()
    {
        var alive = Sys.Scheduler.ScheduleTellRepeatedlyCancelable(
            TimeSpan.Zero, TimeSpan.FromMilliseconds(200), _members, new MemberAlive(ClusterId, Other, 1), TestActor);
        await AwaitResponseAsync(EtcdError.None);

        Sys.EventStream.Publish(new PeerDisconnected(Other));
        await AwaitResponseAsync(EtcdError.Unhealthy);
        await AwaitResponseAsync(EtcdError.None);
        alive.Cancel();
    }

    [Fact]
    public void Peer_is_reachable_from_its_response_until_its_connection_closes()
    {
        _members.Tell(new MemberAlive(ClusterId, Other, 1));
        Assert.True(_reachability.Current[Other].IsReachable);
        _members.Tell(new PeerDisconnected(Other));
        Assert.False(_reachability.Current[Other].IsReachable);
    }

    private async Task AwaitResponseAsync(EtcdError expected)
    {
        var added = new Member(new MemberId(9), string.Empty, ["http://127.0.0.1:9"], []);
        await AwaitConditionAsync(
            async () =>
            {
                var check = new Pending<EtcdError>();
                _members.Tell(new CheckReconfiguration(new MemberChange.Add(added, 1), check));
                return await check.Completion == expected;
            },
            TimeSpan.FromSeconds(60),
            TimeSpan.FromMilliseconds(100));
    }
}
