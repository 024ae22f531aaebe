using ActorEtcd.Specs.Support;
using Xunit;
using Xunit.Abstractions;

namespace ActorEtcd.Specs.Host.Member.Lifecycle;

/// <summary>
/// An operator follows documented procedures, and then makes a mistake. No procedure may meet a refusal, and the
/// mistake must not lead to a second history.
/// </summary>
public sealed class StartOracleSpec(ITestOutputHelper output)
{
    private static readonly int Runs = SpecEnvironment.Length(brief: 400, full: 50_000);

    [Fact]
    public void Procedures_meet_no_refusal_and_mistakes_make_no_second_history()
    {
        var sites = SpecEnvironment.Seeds(Runs).Select(static seed => Run(seed, StartSite.Blindness.None)).ToArray();

        output.WriteLine($"{sites.Sum(static s => s.Starts)} starts, {sites.Sum(static s => s.Refusals)} refusals");
        Assert.Empty(sites.SelectMany(static site => site.Violations));
    }

    [Theory]
    [InlineData(nameof(StartSite.Blindness.Callers))]
    [InlineData(nameof(StartSite.Blindness.NearbyData))]
    [InlineData(nameof(StartSite.Blindness.LonePeers))]
    [InlineData(nameof(StartSite.Blindness.Backup))]
    [InlineData(nameof(StartSite.Blindness.LatePeers))]
    public void Start_that_overlooks_evidence_is_found_out(string blindness) => Assert.Contains(
        Enumerable.Range(1, 400).SelectMany(seed => Run(seed, Enum.Parse<StartSite.Blindness>(blindness)).Violations),
        static violation => violation.Contains("second history", StringComparison.Ordinal));

    private static StartSite Run(int seed, StartSite.Blindness blindness)
    {
        var random = new Random(seed);
        var site = new StartSite(seed, random, blindness);
        Action[] setUps = [site.FoundTogether, site.Grow, site.RestoreOneAndGrow];
        Action[] procedures = [.. setUps, site.RestartSome, site.RestartSome, site.ReplaceDisk];
        Action[] mistakes = [site.WipeOne, site.RunAloneFirst, site.RestoreOneBesideOthers, site.Rename, site.WipeAll];
        setUps[random.Next(setUps.Length)]();
        Array.ForEach(random.GetItems(procedures, random.Next(5)), static procedure => procedure());
        site.HasMistake = true;
        mistakes[random.Next(mistakes.Length)]();
        return site;
    }
}
