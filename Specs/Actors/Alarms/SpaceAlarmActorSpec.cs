using ActorEtcd.Alarms;
using ActorEtcd.Apply;
using ActorEtcd.Members;
using ActorEtcd.Messages;
using ActorEtcd.Specs.Actors.Apply;
using ActorEtcd.Specs.Support;
using ActorEtcd.Store;
using Akka.Actor;
using Akka.TestKit;
using Xunit;

namespace ActorEtcd.Specs.Actors.Alarms;

public sealed class SpaceAlarmActorSpec : LongTimeoutTestKit
{
    private const long QuotaBytes = 10_000;

    private static readonly MemberId Self = new(1);
    private static readonly MemberId Other = new(2);
    private static readonly TimeSpan Quiet = TimeSpan.FromMilliseconds(30);

    private readonly AppliedStore _applied = new();
    private readonly ViewSource _views;
    private readonly ReplicatedSource _replicated;
    private readonly TestProbe _gateway;
    private readonly IActorRef _space;

    public SpaceAlarmActorSpec()
        : base(VirtualTimeScheduler.Config)
    {
        _views = new ViewSource(_applied.Store.View);
        _replicated = new ReplicatedSource(_applied.Applier.Members, _applied.Applier.Alarms, 0);
        _gateway = CreateTestProbe();
        var settings = new SpaceAlarmSettings(Self, QuotaBytes) { Memory = new(100_000, _views, _replicated) };
        _space = Sys.ActorOf(SpaceAlarmActor.Props(
            settings, _gateway, new RequestIds(Self, DateTimeOffset.UnixEpoch), _views, _replicated));
        Settle();
    }

    [Fact]
    public void Refused_requests_raise_one_alarm_that_is_raised_again_if_it_gets_lost()
    {
        _space.Tell(QuotaExceeded.Instance);
        _space.Tell(QuotaExceeded.Instance);
        Assert.Equal(new AlarmRequest(AlarmAction.Activate, Self, AlarmType.NoSpace), ExpectAlarm());
        _gateway.ExpectNoMsg(Quiet);

        Pass(SpaceAlarmSettings.CheckInterval);
        _space.Tell(QuotaExceeded.Instance);
        Assert.Equal(AlarmAction.Activate, ExpectAlarm().Action);
    }

    [Fact]
    public void Alarm_raised_here_is_cleared_below_the_low_water_mark_and_not_above()
    {
        Fill(9_500);
        Raise(Self);
        Pass(SpaceAlarmSettings.RetryInterval);
        _gateway.ExpectNoMsg(Quiet);

        EnsureCapacity();
        Pass(SpaceAlarmSettings.CheckInterval);
        Assert.Equal(new AlarmRequest(AlarmAction.Deactivate, Self, AlarmType.NoSpace), ExpectAlarm());
        Pass(SpaceAlarmSettings.CheckInterval);
        _gateway.ExpectNoMsg(Quiet);
        Pass(SpaceAlarmSettings.RetryInterval);
        Assert.Equal(AlarmAction.Deactivate, ExpectAlarm().Action);
    }

    [Fact]
    public void Request_that_is_refused_just_after_a_disarm_raises_the_alarm()
    {
        Raise(Other);
        _space.Tell(new LeadershipChanged(Self, 2));
        _space.Tell(new AlarmsAtStart(_replicated.Alarms));
        Pass(SpaceAlarmSettings.CheckInterval);
        Assert.Equal(AlarmAction.Deactivate, ExpectAlarm().Action);

        _space.Tell(QuotaExceeded.Instance);

        Assert.Equal(new AlarmRequest(AlarmAction.Activate, Self, AlarmType.NoSpace), ExpectAlarm());
    }

    [Fact]
    public void Alarm_raised_by_one_large_request_stays_until_something_is_freed()
    {
        Fill(5_000);
        _space.Tell(QuotaExceeded.Instance);
        Assert.Equal(AlarmAction.Activate, ExpectAlarm().Action);
        Raise(Self);
        Pass(2 * SpaceAlarmSettings.RetryInterval);
        _gateway.ExpectNoMsg(Quiet);

        EnsureCapacity();
        Pass(SpaceAlarmSettings.CheckInterval);
        Assert.Equal(new AlarmRequest(AlarmAction.Deactivate, Self, AlarmType.NoSpace), ExpectAlarm());
    }

    [Fact]
    public void Alarm_of_another_member_is_cleared_by_the_leader_alone()
    {
        Fill(9_500);
        Raise(Other);
        Pass(SpaceAlarmSettings.CheckInterval);
        EnsureCapacity();
        Pass(SpaceAlarmSettings.CheckInterval);
        _gateway.ExpectNoMsg(Quiet);

        _space.Tell(new LeadershipChanged(Self, 2));
        Pass(SpaceAlarmSettings.CheckInterval);
        Assert.Equal(new AlarmRequest(AlarmAction.Deactivate, Other, AlarmType.NoSpace), ExpectAlarm());
    }

    [Fact]
    public void Alarm_that_an_operator_raised_while_there_was_space_is_left_alone()
    {
        _space.Tell(new LeadershipChanged(Self, 2));
        Raise(Self);
        Pass(SpaceAlarmSettings.RetryInterval);
        _gateway.ExpectNoMsg(Quiet);
    }

    [Theory]
    [InlineData(1, false, 0, true)]
    [InlineData(1, true, 9_500, false)]
    [InlineData(2, false, 0, false)]
    [InlineData(2, true, 0, true)]
    [InlineData(0, true, 0, false)]
    [InlineData(AlarmMember.FenceMarker + 1, true, 0, false)]
    public void Alarm_from_before_the_start_is_cleared_if_a_member_raised_it_and_there_is_space(
        ulong member, bool leads, int usedBytes, bool isCleared)
    {
        Fill(usedBytes);
        Raise(new MemberId(member));
        _space.Tell(new LeadershipChanged(leads ? Self : Other, 2));
        _space.Tell(new AlarmsAtStart(_replicated.Alarms));
        Pass(SpaceAlarmSettings.CheckInterval);
        Assert.Equal(isCleared, _gateway.HasMessages);
    }

    [Fact]
    public void Fence_of_a_standby_stays_when_space_is_freed()
    {
        _space.Tell(new LeadershipChanged(Self, 2));
        Fill(9_500);
        Raise(new MemberId(AlarmMember.FenceMarker + 1));
        Pass(SpaceAlarmSettings.CheckInterval);
        EnsureCapacity();
        Pass(SpaceAlarmSettings.CheckInterval);
        Assert.False(_gateway.HasMessages);
    }

    [Fact]
    public void Keys_of_the_v2_store_count_and_free_space_when_deleted()
    {
        ChangeV2(new V2Request(V2Request.Put, "/1/a") { Value = new string('x', 9_500) });
        Raise(Self);
        Pass(SpaceAlarmSettings.RetryInterval);
        _gateway.ExpectNoMsg(Quiet);

        ChangeV2(new V2Request(V2Request.Delete, "/1/a"));
        Pass(SpaceAlarmSettings.CheckInterval);
        Assert.Equal(new AlarmRequest(AlarmAction.Deactivate, Self, AlarmType.NoSpace), ExpectAlarm());
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Full_memory_raises_the_alarm_unless_the_rest_of_the_log_compacts_it(bool compacts)
    {
        _views.Current = _applied.Apply([.. Enumerable.Repeat(AppliedStore.Put("a", ""), 3000)]).View;
        Pass(SpaceAlarmSettings.CheckInterval);
        var barrier = _gateway.ExpectMsg<AwaitRead>();

        _views.Current = _applied.Apply(compacts ? new CompactionRequest(3000) : AppliedStore.Put("a", "")).View;
        barrier.Read.TryComplete(true);
        Settle();
        Assert.Equal(!compacts, _gateway.HasMessages);
    }

    private void ChangeV2(V2Request request)
    {
        _applied.Apply(request);
        _replicated.V2.State = _applied.Applier.V2.State;
    }

    private void Raise(MemberId member)
    {
        _applied.Apply(new AlarmRequest(AlarmAction.Activate, member, AlarmType.NoSpace));
        _replicated.Alarms = _applied.Applier.Alarms;
    }

    private void Fill(int bytes)
    {
        _applied.Apply(new PutRequest(Bytes.FromUtf8("a"), new byte[bytes], LeaseId.None));
        _views.Current = _applied.Store.View;
    }

    private void EnsureCapacity()
    {
        _applied.Apply(AppliedStore.Delete("a"), new CompactionRequest(_applied.Store.Revision + 1, Physical: false));
        _applied.Store.CompactSlice(100);
        _applied.Apply();
        _views.Current = _applied.Store.View;
    }

    private AlarmRequest ExpectAlarm()
        => Assert.IsType<AlarmRequest>(CommandCodec.Decode(_gateway.ExpectMsg<Submit>().Command.Payload).Command);

    private void Pass(TimeSpan time)
    {
        for (var passed = TimeSpan.Zero; passed < time; passed += SpaceAlarmSettings.CheckInterval)
        {
            ((TestScheduler)Sys.Scheduler).Advance(SpaceAlarmSettings.CheckInterval);
            Settle();
        }
    }

    // Time must not pass before the actor has started its timer.
    private void Settle()
    {
        _space.Tell(new Identify(null), TestActor);
        ExpectMsg<ActorIdentity>();
    }
}
