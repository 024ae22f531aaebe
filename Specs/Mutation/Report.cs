namespace ActorEtcd.Specs.Mutation;

/// <summary>Lists the unexplained survivors, and counts the mutants of each area.</summary>
internal static class Report
{
    private const int SamplePercentMin = 65;

    /// <returns>Whether the run has passed.</returns>
    public static bool Print(Progress progress, Mutant[] mutants, HashSet<string> accepted, bool isSample)
    {
        var trials = progress.Trials.Items.ToLookup(trial => trial.Mutant);
        Baseline[] baselines = [.. progress.Baselines.Items.GroupBy(run => run.Result.Spec, (_, runs) => runs.Last())];
        Result? DetectionOf(Mutant mutant) => trials[mutant.Id].FirstOrDefault(trial => trial.Detects)?.Result;

        Mutant[] survivors = [.. mutants.Where(mutant => DetectionOf(mutant) is null)];
        Mutant[] unexplained = [.. survivors.ExceptBy(accepted, mutant => mutant.Id)];
        foreach (Mutant mutant in unexplained)
        {
            int passed = trials[mutant.Id].Count(trial => trial.Result.Outcome == Outcome.Passed);
            int reaching = baselines.Count(baseline => baseline.Reached.Contains(mutant.Id));
            Console.WriteLine($"{mutant}: survived {passed} of {reaching} specs");
        }

        foreach (Mutant mutant in mutants.Except(survivors).IntersectBy(accepted, mutant => mutant.Id))
        {
            Console.WriteLine($"{mutant}: check its line in accepted.txt; {DetectionOf(mutant)!.Spec} detects it");
        }

        foreach (var area in mutants.GroupBy(mutant => mutant.Area))
        {
            var counts = area.CountBy(mutant => DetectionOf(mutant) switch
            {
                null => accepted.Contains(mutant.Id) ? "accepted" : "unexplained",
                { Spec: var spec } when spec.Contains(SpecRunner.SeedMark) => "failed a simulation",
                { Outcome: Outcome.TimedOut } => "timed out",
                { Outcome: Outcome.Crashed } => "crashed",
                _ => "failed a spec",
            });
            var texts = counts.OrderByDescending(count => count.Value).Select(count => $"{count.Value} {count.Key}");
            Console.WriteLine($"{area.Key}: {area.Count()} mutants; {string.Join(", ", texts)}");
        }

        var broken = baselines.Select(run => run.Result).Where(result => result.Outcome != Outcome.Passed).ToList();
        broken.ForEach(result => Console.WriteLine($"{result.Spec} fails without a mutant; see the log"));
        int detected = mutants.Length - survivors.Length;
        string verdict = isSample ? $"{SamplePercentMin} % are required" : $"{unexplained.Length} are unexplained";
        Console.WriteLine($"{detected} of {mutants.Length} mutants detected; {verdict}");
        bool isEnough = isSample ? 100 * detected >= SamplePercentMin * mutants.Length : unexplained.Length == 0;
        return isEnough && mutants.Length > 0 && broken.Count == 0;
    }
}
