using Xunit;

namespace ActorEtcd.Specs.Actors.Auth;

public sealed class UsersCheckSpec
{
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Request_that_has_proposed_starts_again_only_if_that_had_no_effect(bool hadEffect)
    {
        var check = new UsersCheck(5);
        Assert.Equal((true, false, false), (check.TryPropose(), check.TryPropose(), check.TryWithdraw()));
        check.Settle(hadEffect);
        Assert.Equal((hadEffect, !hadEffect), (check.IsConfirmed, check.IsUnconfirmed));
        Assert.Equal(!hadEffect, check.TryWithdraw());
    }

    [Fact]
    public void Withdrawn_attempt_proposes_nothing()
    {
        var check = new UsersCheck(5);
        Assert.Equal((true, false), (check.TryWithdraw(), check.TryPropose()));
    }
}
