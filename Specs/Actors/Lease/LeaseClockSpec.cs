using ActorEtcd.Lease;
using Xunit;

namespace ActorEtcd.Specs.Actors.Lease;

public sealed class LeaseClockSpec
{
    private static readonly LeaseId Id = new(7);
    private static readonly TimeSpan Retry = TimeSpan.FromSeconds(3);
    private readonly LeaseClock _clock = new();

    [Theory]
    [InlineData(100, 1000, 2)]
    [InlineData(100, 300, 1)]
    [InlineData(300, 2000, 3)]
    [InlineData(1000, 3000, 4)]
    public void Shortest_time_to_live_is_one_and_a_half_elections_in_whole_heartbeats(int heartbeat, int election, long expected)
        => Assert.Equal(
            expected, LeaseSettings.TtlSecondsMin(TimeSpan.FromMilliseconds(heartbeat), TimeSpan.FromMilliseconds(election)));

    [Fact]
    public void Lease_that_is_not_renewed_expires_after_its_granted_time()
    {
        _clock.Start(new LeaseRecord(Id, TtlSeconds: 10), At(0), TimeSpan.Zero);

        Assert.Empty(Expired(At(9.9)));
        Assert.Equal([Id], Expired(At(10)));
    }

    [Fact]
    public void Renewed_lease_expires_its_granted_time_after_the_renewal()
    {
        _clock.Start(new LeaseRecord(Id, TtlSeconds: 10), At(0), TimeSpan.Zero);

        Assert.Equal(new LeaseTtl(10, 10), _clock.Renew(Id, At(9), out var forget));
        Assert.False(forget);
        Assert.Empty(Expired(At(18.9)));
        Assert.Equal([Id], Expired(At(19)));
    }

    [Fact]
    public void Expired_lease_is_not_renewed_and_comes_up_again_while_it_exists()
    {
        _clock.Start(new LeaseRecord(Id, TtlSeconds: 10), At(0), TimeSpan.Zero);

        Assert.Equal([Id], Expired(At(10)));
        Assert.Equal(LeaseTtl.NotFound, _clock.Renew(Id, At(11), out _));
        Assert.Empty(Expired(At(12)));
        Assert.Equal([Id], Expired(At(13)));
        _clock.Remove(Id);
        Assert.Empty(Expired(At(30)));
    }

    [Fact]
    public void New_leader_starts_from_the_recorded_remaining_time_and_its_grace()
    {
        _clock.Start(new LeaseRecord(Id, TtlSeconds: 100, RemainingTtlSeconds: 5), At(0), TimeSpan.FromSeconds(1));

        Assert.Equal(new LeaseTtl(6, 100), _clock.Query(Id, At(0)));
        Assert.Equal([Id], Expired(At(6)));
    }

    [Fact]
    public void Renewal_of_a_lease_with_a_recorded_time_asks_to_forget_it()
    {
        _clock.Start(new LeaseRecord(Id, TtlSeconds: 100, RemainingTtlSeconds: 5), At(0), TimeSpan.Zero);

        _clock.Renew(Id, At(1), out var forget);

        Assert.True(forget);
    }

    [Theory]
    [InlineData(1, "")]
    [InlineData(2, "1")]
    [InlineData(10, "5 3 2 1")]
    [InlineData(60, "30 20 10 5 3 2 1")]
    public void Lease_that_is_not_renewed_is_recorded_from_half_its_ttl_on(int ttl, string recorded)
    {
        _clock.Start(new LeaseRecord(Id, ttl), At(0), TimeSpan.Zero);

        Assert.Equal(recorded, string.Join(' ', Enumerable.Range(0, 20 * ttl).SelectMany(tick => Record(tick / 10.0))));
    }

    [Theory]
    [InlineData(false, 300)]
    [InlineData(true, 1800)]
    public void Long_lease_is_recorded_early_only_if_it_was_never_renewed(bool isRenewed, int first)
    {
        _clock.Start(new LeaseRecord(Id, TtlSeconds: 3600), At(0), TimeSpan.Zero);
        _clock.Renew(isRenewed ? Id : LeaseId.None, At(0), out _);

        Assert.Equal([first, first + 180], Enumerable.Range(0, 3600).Where(second => Record(second).Count > 0).Take(2));
    }

    [Fact]
    public void Lease_of_a_standby_is_never_recorded()
    {
        _clock.Start(new LeaseRecord(Id, TtlSeconds: 10) { IsFrozen = true }, At(0), TimeSpan.Zero);

        Assert.Empty(Enumerable.Range(0, 1000).SelectMany(second => Record(second)));
    }

    [Fact]
    public void Late_renewal_suspends_the_checkpoints_of_its_ttl_class_for_its_ttl()
    {
        var (similar, longer) = (new LeaseId(8), new LeaseId(9));
        _clock.Start(new LeaseRecord(Id, TtlSeconds: 8), At(0), TimeSpan.Zero);
        _clock.Start(new LeaseRecord(similar, TtlSeconds: 15), At(0), TimeSpan.Zero);
        _clock.Start(new LeaseRecord(longer, TtlSeconds: 16), At(0), TimeSpan.Zero);

        _clock.Renew(Id, At(5), out _);

        Assert.Equal([(longer, 4L)], _clock.TakeOverdue(At(12.9), int.MaxValue));
        Assert.Equal([(similar, 2L)], _clock.TakeOverdue(At(13), int.MaxValue));
    }

    [Fact]
    public void Punctual_first_renewal_of_a_long_lease_leaves_unrenewed_ones_unrecorded_only_briefly()
    {
        var events = new LeaseId(8);
        _clock.Start(new LeaseRecord(Id, TtlSeconds: 3600), At(0), TimeSpan.Zero);
        _clock.Start(new LeaseRecord(events, TtlSeconds: 3660), At(0), TimeSpan.Zero);
        Record(1100);

        _clock.Renew(Id, At(1200), out var needsLog);
        _clock.CheckpointedLike(Id, At(1200)).ToList().ForEach(cleared => _clock.Recorded(cleared, 0));

        Assert.True(needsLog);
        Assert.Equal([(events, 2360L)], _clock.TakeOverdue(At(1300), int.MaxValue));
    }

    [Fact]
    public void Checkpoints_to_clear_with_a_late_renewal_exclude_expired_leases_and_other_classes()
    {
        (int Ttl, int Recorded)[] leases = [(8, 4), (15, 4), (16, 4), (7, 4), (8, 1), (8, 0)];
        foreach (var (index, (ttl, recorded)) in leases.Index())
        {
            _clock.Start(new LeaseRecord(new LeaseId(index + 1), ttl, recorded), At(0), TimeSpan.Zero);
        }

        Assert.Equal([new LeaseId(1), new LeaseId(2)], _clock.CheckpointedLike(new LeaseId(1), At(2)));
    }

    /// <summary>One client renews its leases in turn. A renewal takes 1 ms, or 4 ms if it needs the log.</summary>
    [Fact]
    public void Backlog_of_renewals_after_a_stall_drains_and_loses_no_lease()
    {
        const int Count = 3000;
        for (var id = 1; id <= Count; id++)
        {
            _clock.Start(new LeaseRecord(new LeaseId(id), TtlSeconds: 10), At(0), TimeSpan.Zero);
        }

        var now = 0.0;
        for (var renewal = 0; renewal < 10 * Count; renewal++)
        {
            var id = new LeaseId(1 + (renewal % Count));
            now += renewal == Count ? 2.5 : 0;
            Record(now);
            Assert.NotEqual(LeaseTtl.NotFound, _clock.Renew(id, At(now), out var needsLog));
            Assert.False(needsLog && renewal > 2 * Count);
            if (needsLog)
            {
                _clock.CheckpointedLike(id, At(now)).ToList().ForEach(cleared => _clock.Recorded(cleared, 0));
            }

            now += needsLog ? 0.004 : 0.001;
        }

        Assert.Equal(Count, Record(now + 5).Count);
    }

    [Fact]
    public void Storm_of_expiries_is_taken_in_portions_and_loses_none()
    {
        const int Count = 10_000;
        for (var i = 1; i <= Count; i++)
        {
            _clock.Start(new LeaseRecord(new LeaseId(i), TtlSeconds: 1), At(0), TimeSpan.Zero);
        }

        var seen = new HashSet<LeaseId>();
        for (var portion = Expired(At(2), max: 1000); portion.Count > 0; portion = Expired(At(2), max: 1000))
        {
            Assert.True(portion.Count <= 1000);
            Assert.All(portion, id => Assert.True(seen.Add(id)));
        }

        Assert.Equal(Count, seen.Count);
    }

    private static TimeSpan At(double seconds) => TimeSpan.FromSeconds(seconds);

    private List<long> Record(double seconds)
    {
        var overdue = _clock.TakeOverdue(At(seconds), int.MaxValue);
        overdue.ForEach(lease => _clock.Recorded(lease.Id, lease.RemainingTtlSeconds));
        return overdue.ConvertAll(static lease => lease.RemainingTtlSeconds);
    }

    private List<LeaseId> Expired(TimeSpan now, int max = 100)
    {
        var expired = new List<LeaseId>();
        _clock.TakeExpired(now, max, Retry, expired);
        return expired;
    }
}
