using ActorEtcd.Host.Member.Api;
using Xunit;

namespace ActorEtcd.Specs.Host.Member.Api;

public sealed class ProbeDemandSpec
{
    [Fact]
    public void Probes_without_a_request_watch_or_health_check_drop_to_a_fifth()
    {
        var demand = new ProbeDemand();
        demand.OnRequest();
        Assert.Equal(7, Probes());
        demand.AddWatches(1);
        Assert.Equal(30, Probes());
        demand.AddWatches(-1);
        demand.OnHealthCheck();
        Assert.Equal(30, Probes());
        Assert.Equal(6, Probes());

        int Probes() => Enumerable.Range(0, 30).Count(_ => demand.Tick());
    }
}
