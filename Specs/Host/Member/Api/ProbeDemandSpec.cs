using ActorEtcd.Host.Api.Backends;
using ActorEtcd.Host.Member.Api;
using Xunit;

namespace ActorEtcd.Specs.Host.Member.Api;

public sealed class ProbeDemandSpec
{
    [Fact]
    public async Task Probes_are_rare_without_activity_a_health_check_or_a_fault()
    {
        var time = new SkippingTime();
        var demand = new ProbeDemand(time, TimeSpan.FromSeconds(30));
        Assert.Equal(2 * 30, await SecondsAsync(probes: 2));
        Assert.Equal(2 * 2, await SecondsAsync(probes: 2, mayIdle: false));
        demand.OnActivity();
        Assert.Equal(2 + 30, await SecondsAsync(probes: 2));
        demand.OnHealthCheck();
        Assert.Equal((30 * 2) + 30, await SecondsAsync(probes: 31));

        async Task<double> SecondsAsync(int probes, bool mayIdle = true)
        {
            var before = time.Skipped;
            for (var probe = 0; probe < probes; probe++)
            {
                await demand.WaitAsync(mayIdle, CancellationToken.None);
            }

            return (time.Skipped - before).TotalSeconds;
        }
    }

    /// <summary>Fires each timer at once.</summary>
    private sealed class SkippingTime : TimeProvider
    {
        public TimeSpan Skipped { get; private set; }

        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
        {
            Skipped += dueTime;
            return base.CreateTimer(callback, state, TimeSpan.Zero, period);
        }
    }
}
