using ActorEtcd.Members;
using Xunit;

namespace ActorEtcd.Specs.Actors.Members;

/// <summary>When member 1 of three believes that it was removed.</summary>
public sealed class RemovalClaimsSpec
{
    private static readonly TimeSpan Grace = TimeSpan.FromSeconds(5);
    private static readonly MemberId Second = new(2);
    private static readonly MemberId Third = new(3);
    private static readonly MemberTable Table = MemberTable.Of(7, new[] { new MemberId(1), Second, Third }.Select(static id => new Member(id, "m", [], [])));

    private readonly RemovalClaims _claims = new(Grace);

    [Fact]
    public void Member_that_has_had_no_leader_leaves_at_once() => Assert.Equal(RemovalVerdict.Removed, _claims.Add(Second, Table, TimeSpan.Zero));

    [Fact]
    public void Member_with_a_working_quorum_stays_and_reports_the_peer_once()
    {
        _claims.LeaderChanged(Third, TimeSpan.Zero);
        Assert.Equal(RemovalVerdict.Undecided, _claims.Add(Second, Table, TimeSpan.Zero));
        Assert.Equal(RemovalVerdict.PeerHasSplitOff, _claims.Add(Second, Table, Grace));
        Assert.Equal(RemovalVerdict.Undecided, _claims.Add(Second, Table, 2 * Grace));
    }

    [Fact]
    public void Member_of_a_pair_stays_beside_a_forced_peer_only_as_the_holder()
    {
        var pair = MemberTable.Of(7, Table.Voters.Take(2));
        _claims.LeaderChanged(new MemberId(1), TimeSpan.Zero);
        Assert.Equal(RemovalVerdict.Removed, _claims.Add(Second, pair, TimeSpan.Zero));
        Assert.Equal(RemovalVerdict.PeerHasSplitOff, _claims.Add(Second, pair, Grace, isHolder: true));
    }

    [Fact]
    public void Member_that_lost_its_leader_stays_only_for_an_election()
    {
        _claims.LeaderChanged(Second, TimeSpan.Zero);
        _claims.LeaderChanged(MemberId.None, 2 * Grace);
        _claims.LeaderChanged(MemberId.None, 2.5 * Grace);
        Assert.Equal(RemovalVerdict.Undecided, _claims.Add(Second, Table, 2.5 * Grace));
        Assert.Equal(RemovalVerdict.Removed, _claims.Add(Second, Table, 3 * Grace));
    }

    [Fact]
    public void Member_leaves_when_the_voters_without_a_claim_are_no_quorum()
    {
        _claims.LeaderChanged(Third, TimeSpan.Zero);
        _claims.Add(Third, Table, TimeSpan.Zero);
        _claims.Withdraw(Third);
        Assert.Equal(RemovalVerdict.Undecided, _claims.Add(Second, Table, TimeSpan.Zero));
        Assert.Equal(RemovalVerdict.Removed, _claims.Add(Third, Table, TimeSpan.Zero));
    }
}
