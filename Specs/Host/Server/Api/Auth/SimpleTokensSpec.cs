using ActorEtcd.Auth;
using ActorEtcd.Host.Server.Api.Auth;
using Microsoft.Extensions.Time.Testing;
using Xunit;

namespace ActorEtcd.Specs.Host.Server.Api.Auth;

public sealed class SimpleTokensSpec
{
    private readonly FakeTimeProvider _clock = new();
    private readonly SimpleTokens _tokens;

    public SimpleTokensSpec()
    {
        _tokens = new SimpleTokens(TimeSpan.FromSeconds(300), _clock);
        _tokens.CommittedAtMost(6, TimeSpan.Zero);
    }

    [Fact]
    public void Looking_up_the_owner_does_not_renew_a_token()
    {
        var clock = new FakeTimeProvider();
        var tokens = new SimpleTokens(TimeSpan.FromSeconds(10), clock);
        tokens.CommittedAtMost(0, TimeSpan.Zero);
        tokens.Assign("abc.1", "alice");
        clock.Advance(TimeSpan.FromSeconds(6));
        Assert.Equal("alice", tokens.OwnerOf("abc.1"));
        clock.Advance(TimeSpan.FromSeconds(6));
        Assert.Null(tokens.Find("abc.1", authRevision: 1));
    }

    [Fact]
    public void Prefix_is_sixteen_letters_and_never_the_same()
    {
        var prefix = _tokens.NewPrefix();
        Assert.Matches("^[a-zA-Z]{16}$", prefix);
        Assert.NotEqual(prefix, _tokens.NewPrefix());
    }

    [Fact]
    public void Token_expires_one_ttl_after_its_last_use()
    {
        _tokens.Assign("abc.7", "u");
        _clock.Advance(TimeSpan.FromSeconds(299));
        Assert.Equal(new AuthInfo("u", 4), _tokens.Find("abc.7", 4));
        _clock.Advance(TimeSpan.FromSeconds(299));
        Assert.Equal(new AuthInfo("u", 5), _tokens.Find("abc.7", 5));
        _clock.Advance(TimeSpan.FromSeconds(301));
        Assert.Null(_tokens.Find("abc.7", 5));
        _tokens.CommittedAtMost(7, TimeSpan.Zero);
        _tokens.Assign("def.8", "u");
        Assert.Equal(1, _tokens.Count);
    }

    [Fact]
    public void Tokens_go_with_their_user_and_all_at_once()
    {
        _tokens.Assign("abc.7", "u");
        _tokens.Assign("def.8", "v");
        _tokens.Invalidate("u");
        Assert.Null(_tokens.Find("abc.7", 1));
        Assert.NotNull(_tokens.Find("def.8", 1));
        _tokens.Clear();
        Assert.Null(_tokens.Find("def.8", 1));
    }

    [Fact]
    public void Tokens_of_entries_from_before_the_start_are_not_taken_up_again()
    {
        _tokens.PassOver(7);
        _tokens.CommittedAtMost(7, TimeSpan.Zero);
        _tokens.Assign("abc.7", "u");
        _tokens.Assign("def.8", "u");
        Assert.Null(_tokens.Find("abc.7", 1));
        Assert.NotNull(_tokens.Find("def.8", 1));
    }

    [Theory]
    [InlineData(0, 300)]
    [InlineData(60, 300)]
    [InlineData(200, 160)]
    [InlineData(361, -1)]
    public void Token_that_arrives_after_an_absence_has_aged_meanwhile(int absentSeconds, int secondsLeft)
    {
        _clock.Advance(TimeSpan.FromSeconds(absentSeconds));
        _tokens.CommittedAtMost(8, TimeSpan.Zero);
        _tokens.Assign("abc.7", "u");
        _tokens.Assign("def.8", "u");
        _tokens.Assign("ghi.9", "u");
        Assert.NotNull(_tokens.Find("ghi.9", 1));
        _clock.Advance(TimeSpan.FromSeconds(Math.Max(0, secondsLeft - 1)));
        Assert.Equal(secondsLeft > 0, _tokens.Find("abc.7", 1) is not null);
        _clock.Advance(TimeSpan.FromSeconds(2));
        Assert.Null(_tokens.Find("def.8", 1));
    }

    [Fact]
    public void Report_that_was_long_under_way_does_not_make_a_token_fresh()
    {
        _clock.Advance(TimeSpan.FromSeconds(400));
        _tokens.CommittedAtMost(6, TimeSpan.FromSeconds(399));
        _tokens.Assign("abc.7", "u");
        Assert.Null(_tokens.Find("abc.7", 1));
    }

    [Theory]
    [InlineData("abc.17", 17)]
    [InlineData("abc", 0)]
    [InlineData("abc.", 0)]
    [InlineData("abc.-3", 0)]
    [InlineData("abc.1.2", 0)]
    [InlineData("", 0)]
    public void Token_index_follows_the_dot(string token, long index) => Assert.Equal(index, _tokens.IndexOf(token));
}
