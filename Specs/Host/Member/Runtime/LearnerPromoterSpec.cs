using ActorEtcd.Host.Member.Runtime;
using ActorEtcd.Members;
using Microsoft.Extensions.Time.Testing;
using Xunit;

namespace ActorEtcd.Specs.Host.Member.Runtime;

/// <summary>When a learner is promoted. A history has one character per check: + ready, - not ready, f while this member follows.</summary>
public sealed class LearnerPromoterSpec
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);
    private static readonly ActorEtcd.Members.Member Learner = new(new MemberId(7), "learner", [], [], IsLearner: true);

    [Theory]
    [InlineData("+++++", "")]
    [InlineData("++++++", "5")]
    [InlineData("--------", "")]
    [InlineData("+++++-++++++", "11")]
    [InlineData("+++++f++++++", "11")]
    public async Task Learner_is_promoted_after_five_intervals_of_uninterrupted_readiness(string history, string promotedAt)
        => Assert.Equal(promotedAt, await AttemptsAsync(history, static () => Task.CompletedTask));

    [Fact]
    public async Task Promotion_that_is_refused_is_retried_after_another_five_intervals()
        => Assert.Equal("5 11", await AttemptsAsync("++++++++++++", static () => Task.FromException(new EtcdException(EtcdError.LearnerNotReady))));

    /// <summary>Returns the checks at which a promotion was attempted.</summary>
    private static async Task<string> AttemptsAsync(string history, Func<Task> promote)
    {
        var time = new FakeTimeProvider();
        List<int> attempts = [];
        int check = 0;
        var promoter = new LearnerPromoter(Interval, time, static (_, _, _) => { })
        {
            Learners = () => history[check] == 'f' ? [] : [Learner],
            Survey = () => Task.FromResult(ClusterReadiness.Of(
                MemberTable.Of(1, [new(new MemberId(1), "voter", [], []), Learner]),
                [new(1, "", [7]), new(7, history[check] == '+' ? "" : "is starting", [1])])),
            Promote = _ =>
            {
                attempts.Add(check);
                return promote();
            },
        };
        for (; check < history.Length; check++)
        {
            await promoter.CheckAsync(CancellationToken.None);
            time.Advance(Interval);
        }

        return string.Join(' ', attempts);
    }
}
