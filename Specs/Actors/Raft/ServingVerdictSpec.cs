using ActorEtcd.Raft;
using ActorEtcd.Raft.Health;
using ActorEtcd.Raft.Serving;
using Xunit;

namespace ActorEtcd.Specs.Actors.Raft;

public sealed class ServingVerdictSpec
{
    private static readonly Outage[] Watched =
        [Outage.None, Outage.Isolated, Outage.NoLeader, Outage.Backlog, Outage.Lagging];

    private static IEnumerable<MemberCondition> Conditions =>
        from state in Enum.GetValues<ServingState>()
        from outage in Watched
        from suspected in Watched
        from fullness in Enumerable.Range(0, 3)
        select new MemberCondition(state, outage, suspected, IsDiskFull: fullness > 0, IsLogFull: fullness > 1);

    [Fact]
    public void Member_in_any_condition_is_ready_only_if_it_serves_every_class() => Assert.All(Conditions, condition =>
    {
        var verdicts = Enum.GetValues<RequestClass>().Select(condition.VerdictOn).ToArray();
        Assert.Equal(verdicts.All(static verdict => verdict.Serves), condition.VerdictOn(RequestClass.Growth).Serves);
        Assert.All(verdicts, static verdict => Assert.Equal(verdict.Serves, verdict.Reason.Phrase() is null));
    });

    [Fact]
    public void Local_request_in_any_condition_depends_only_on_the_data() => Assert.All(Conditions, static condition =>
        Assert.Equal(condition.State == ServingState.Serving, condition.VerdictOn(RequestClass.Local).Serves));

    [Fact]
    public async Task Waiter_that_gives_up_leaves_the_others_waiting()
    {
        var member = new ServingTracker().CatchingUp();
        using var givingUp = new CancellationTokenSource();
        Func<ServingState, bool> serves = static state => state == ServingState.Serving;
        var (quiet, loud) = (member.TryWaitAsync(serves, givingUp.Token), member.WaitAsync(serves, givingUp.Token));
        var patient = member.TryWaitAsync(serves, CancellationToken.None);

        await givingUp.CancelAsync();
        Assert.False(await quiet.WaitAsync(TimeSpan.FromMinutes(1)));
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => loud.WaitAsync(TimeSpan.FromMinutes(1)));
        Assert.False(patient.IsCompleted);

        member.Published();
        Assert.True(await patient.WaitAsync(TimeSpan.FromMinutes(1)));
    }

    [Fact]
    public void Full_disk_makes_a_member_unready_only_while_a_quorum_has_space()
    {
        var member = ServingTrackers.Serving();
        member.Space.IsReserveShort = true;
        Assert.Equal(new ServingVerdict(ServingAction.GoElsewhere, Outage.FullDisk), member.Verdict());
        Assert.True(member.Verdict(RequestClass.Write).Serves);
        Assert.True(member.SettleAsync(RequestClass.Growth, TimeSpan.FromDays(1), CancellationToken.None).IsCompleted);
        member.Space.IsQuorumFull = true;
        Assert.True(member.Verdict().Serves);
    }

    [Fact]
    public void Member_with_a_full_log_sends_deletes_elsewhere_and_serves_reads()
    {
        var member = ServingTrackers.Serving();
        member.Space.IsLogFull = true;
        Assert.Equal(new(ServingAction.GoElsewhere, Outage.FullDisk), member.Verdict(RequestClass.Write));
        Assert.True(member.Verdict(RequestClass.Read).Serves);
    }

    [Theory]
    [InlineData(1, true)]
    [InlineData(2, false)]
    public void Clients_have_nowhere_else_to_go_only_at_a_sole_voter(int voters, bool isAlone)
    {
        var member = new ServingTracker();
        member.Observe(new CoreMember(voters).State);
        Assert.Equal((isAlone, !isAlone), (member.IsAlone, member.MayOthersServe));
    }

    [Fact]
    public void Member_that_was_removed_serves_only_its_own_data()
    {
        var member = ServingTrackers.Serving();
        member.Removed();
        member.SetOutage(Outage.None);
        Assert.Equal(Outage.Removed, member.Verdict(RequestClass.Read).Reason);
        Assert.True(member.Verdict(RequestClass.Local).Serves);
    }

    [Fact]
    public void Follower_that_starts_behind_is_suspect_at_once_and_has_an_outage_after_the_request_timeout()
    {
        var member = new CoreMember();
        var watch = member.State.Health.Outage;
        Assert.NotEqual(Outage.None, watch.Suspected);
        for (var beat = 1; beat <= 15; beat++)
        {
            Beat(member, committed: 1);
            Assert.Equal((Outage.Lagging, beat == 15), (watch.Suspected, watch.Current == Outage.Lagging));
        }

        Apply(member, 1);
        Assert.Equal((Outage.None, Outage.None), (watch.Suspected, watch.Current));
    }

    [Theory]
    [InlineData(2, false)]
    [InlineData(8, true)]
    public void Follower_that_is_always_behind_is_suspect_only_if_that_takes_seconds(int beatsBehind, bool isSuspect)
    {
        var member = new CoreMember();
        var wasSuspect = false;
        for (var index = 0; index < 40; index++)
        {
            Beat(member, committed: index);
            wasSuspect |= member.State.Health.Outage.Suspected != Outage.None;
            if (index > beatsBehind)
            {
                Apply(member, index - beatsBehind);
            }
        }

        Assert.Equal(isSuspect, wasSuspect);
    }

    [Fact]
    public async Task Waiting_request_when_the_suspicion_ends_is_served_before_its_timeout()
    {
        var member = ServingTrackers.Serving();
        member.SetOutage(Outage.None, suspected: Outage.NoLeader);
        var verdict = member.SettleAsync(RequestClass.Write, Timeout.InfiniteTimeSpan, CancellationToken.None);
        Assert.False(verdict.IsCompleted);
        member.SetOutage(Outage.None);
        Assert.True((await verdict.WaitAsync(TimeSpan.FromMinutes(1))).Serves);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Follower_whose_leader_is_silent_is_suspect_early_only_without_a_quorum(bool reachesQuorum)
    {
        var member = new CoreMember();
        Beat(member, committed: 0);
        member.After(1500);
        if (reachesQuorum)
        {
            RaftCore.PeerResponded(member.State, CoreMember.Third);
        }

        RaftCore.CheckHealth(member.State);
        Assert.Equal(reachesQuorum ? Outage.None : Outage.Isolated, member.State.Health.Outage.Suspected);
    }

    private static void Beat(CoreMember member, long committed)
    {
        var heartbeat = new PeerMessage.Heartbeat(CoreMember.Second, CoreMember.Me, 1, committed, 0, 0);
        RaftCore.CheckHealth(member.After(500).Receive(heartbeat).Flush().State);
    }

    private static void Apply(CoreMember member, long index) => member
        .Receive(CoreMember.Append(1, index - 1, Math.Min(index - 1, 1), index, CoreMember.Entry(index, 1)))
        .Flush()
        .Do((s, fx) => RaftCore.Applied(s, index, fx));
}
