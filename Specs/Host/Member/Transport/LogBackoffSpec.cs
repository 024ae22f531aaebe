using ActorEtcd.Host.Client.Retry;
using Microsoft.Extensions.Time.Testing;
using Xunit;

namespace ActorEtcd.Specs.Host.Member.Transport;

/// <summary>Repeated errors are logged with backoff.</summary>
public sealed class LogBackoffSpec
{
    private readonly FakeTimeProvider _time = new();
    private readonly LogBackoff _backoff;

    public LogBackoffSpec() => _backoff = new LogBackoff(_time);

    [Fact]
    public void State_that_lasts_is_logged_with_backoff()
    {
        List<int> logged = [];
        for (int second = 0; second < 24 * 3600; second++)
        {
            if (_backoff.IsDue("m1", "connection refused"))
            {
                logged.Add(second);
            }

            _time.Advance(TimeSpan.FromSeconds(1));
        }

        Assert.Equal([0, 60, 180, 420], logged.Take(4));
        Assert.InRange(logged.Count, 24, 32);
    }

    [Fact]
    public void Other_cause_and_a_state_that_was_over_are_new()
    {
        Assert.True(_backoff.IsDue("m1", "connection refused"));
        Assert.True(_backoff.IsDue("m1", "bad certificate"));
        Assert.True(_backoff.IsDue("m2", "connection refused"));
        Assert.False(_backoff.IsDue("m1", "connection refused"));
        _backoff.Forget("m1");
        Assert.True(_backoff.IsDue("m1", "connection refused"));
        Assert.False(_backoff.IsDue("m2", "connection refused"));
    }
}
