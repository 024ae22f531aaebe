using ActorEtcd.Samples.ChaosTest;
using ActorEtcd.Specs.Support;
using Xunit;
using Xunit.Abstractions;

namespace ActorEtcd.Specs.Processes.Repo;

/// <summary>Runs the sample's chaos test. <see cref="PackagesSpec"/> runs the sample's program.</summary>
[Trait("Category", "Long")]
public sealed class SampleSpec(ITestOutputHelper output)
{
    [Fact]
    public Task Box_office_under_faults_loses_no_ticket_and_has_one_reporter()
    {
        var seed = SpecEnvironment.NextSeed();
        output.WriteLine($"ACTOR_ETCD_SPECS_SEED={seed}");
        return BoxOfficeTest.RunAsync(seed, randomFaults: SpecEnvironment.Length(brief: 0, full: 20), FreePorts.Next);
    }
}
