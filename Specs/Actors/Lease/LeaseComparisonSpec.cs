using ActorEtcd.Specs.Support;
using Xunit;
using Xunit.Abstractions;

namespace ActorEtcd.Specs.Actors.Lease;

/// <summary>A pattern of renewals that keeps its leases on etcd, where they need no disk, keeps them here.</summary>
public sealed class LeaseComparisonSpec(ITestOutputHelper output) : LongTimeoutTestKit(VirtualTimeScheduler.Config)
{
    /// <summary>Two ticks of the lease actor, in milliseconds.</summary>
    private const int Precision = 200;

    [Fact]
    public void Leases_in_generated_patterns_live_if_they_would_on_etcd()
    {
        var seed = SpecEnvironment.NextSeed();
        output.WriteLine($"seed {seed}");
        var random = new Random(seed);
        var patterns = Enumerable.Range(0, SpecEnvironment.Length(60, 3000))
            .Select(_ => RenewalPattern.Generate(random));

        Assert.All(patterns, Compare);
    }

    [Fact]
    public void Leases_renewed_in_turn_on_a_slow_disk_live()
        => Compare(new(Leases: 300, Clients: 1, TtlSeconds: 20, Sleep: 11_000, CommitTime: 50));

    [Fact]
    public void Leases_behind_a_renewal_that_waits_for_a_hung_disk_live()
        => Compare(new(Leases: 10, Clients: 1, TtlSeconds: 5, Sleep: 4000, CommitTime: 1)
        {
            HangsAt = 3000,
            HangsFor = 30_000,
        });

    [Fact]
    public void Long_leases_recorded_before_their_first_renewal_live()
        => Compare(new(Leases: 1000, Clients: 1, TtlSeconds: 700, Sleep: 320_000, CommitTime: 1000));

    [Fact]
    public void Leases_beyond_one_round_of_entries_live()
    {
        var run = new RenewalRun(Sys, new(Leases: 21_000, Clients: 100, TtlSeconds: 5, Sleep: 4500, CommitTime: 500));

        run.Play();

        Assert.Empty(run.Lost);
    }

    private void Compare(RenewalPattern pattern)
    {
        var run = new RenewalRun(Sys, pattern);

        run.Play();

        var lost = run.Lost.Count(pattern.IsKeptByEtcd);
        Assert.True(lost == 0, $"{lost} leases expired that etcd keeps");

        // The TTLs span at most two classes. Each waits for the entry in flight, and for the one that clears it.
        var waitMax = (Math.Min(2, pattern.Ttls) * 2 * pattern.CommitTime) + pattern.HangsFor;
        waitMax += pattern.HangsFor > 0 ? pattern.CommitTime + Precision : 0;
        if (run.Lost.Count == 0)
        {
            Assert.True(run.Waited <= waitMax, $"renewals waited for {run.Waited} ms");
        }

        Assert.InRange(run.AbandonedEndedAt!.Value - (1000 * pattern.TtlSeconds), 0, waitMax + Precision);
    }
}
