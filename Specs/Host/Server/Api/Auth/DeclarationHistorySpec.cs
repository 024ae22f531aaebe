using ActorEtcd.Host.Server.Api.Auth;
using Xunit;

namespace ActorEtcd.Specs.Host.Server.Api.Auth;

public sealed class DeclarationHistorySpec
{
    private static readonly MemberId One = new(1);
    private static readonly MemberId Two = new(2);
    private static readonly DeclaringMembers Three = new([One, Two, new(3)], [One, Two], []);
    private static readonly Bytes Draft = "draft"u8.ToArray();
    private static readonly Bytes Final = "final"u8.ToArray();

    [Fact]
    public void First_version_is_current_only_once_most_members_have_it()
    {
        var offered = DeclarationHistory.Empty.Offer(One, Final, isKnown: false, Three);

        Assert.True(offered.Current.IsEmpty);
        Assert.Equal(Final, offered.Offer(Two, Final, isKnown: false, Three).Current);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Earlier_version_of_most_members_is_current_only_if_one_of_them_has_gone_back_to_it(bool wentBack)
    {
        var history = DeclarationHistory.Empty.Offer(One, Draft, isKnown: false, DeclaringMembers.Alone(One))
            .Offer(One, Final, isKnown: true, Three)
            .Offer(new(3), Final, isKnown: false, Three);
        history = (wentBack ? history : history.Without(One)).Offer(One, Draft, isKnown: wentBack, Three);

        // The member repeats its offer every second, until a new host arrives with the same version.
        history = history.Offer(One, Draft, isKnown: true, Three).Offer(Two, Draft, isKnown: false, Three);

        Assert.Equal(wentBack ? Draft : Final, history.Current);
    }

    // Otherwise drafts would push superseded versions out of the record, which would then count as new.
    [Fact]
    public void Pending_version_that_its_last_member_replaces_is_forgotten()
    {
        var history = DeclarationHistory.Empty.Offer(One, Draft, isKnown: false, Three)
            .Offer(One, Final, isKnown: true, Three);

        Assert.Equal([Final], history.Versions.Select(static version => version.Fingerprint));
    }
}
