using System.Runtime;
using System.Text.RegularExpressions;

namespace ActorEtcd.Specs.Mutation;

/// <summary>Tries each mutant against the specs that reach it, until one of them detects it.</summary>
internal sealed class Campaign(Progress progress, SpecRunner runner)
{
    private const int Seeds = 8;
    private const int CompiledMethodsMax = 300;

    private readonly List<Mutant> _mutants = progress.Mutants.Items;
    private readonly Dictionary<string, Baseline> _baselines = progress.Baselines.Items
        .GroupBy(baseline => baseline.Result.Spec).ToDictionary(runs => runs.Key, runs => runs.Last());

    public string[] SpecsOf(Area area) => Matching(area.Specs);

    public string[] SimulationsOf(Area area) =>
    [
        .. from seed in Enumerable.Range(1, Seeds)
           from spec in Matching(area.Simulations)
           select $"{spec}{SpecRunner.SeedMark}{seed}",
    ];

    /// <param name="budget">The seconds after which the mutant gets no further one of these specs.</param>
    public void Test(Mutant mutant, string[] specs, double budget)
    {
        List<Trial> trials = progress.Trials.Items.FindAll(trial => trial.Mutant == mutant.Id);
        if (budget == 0 || trials.Exists(trial => trial.Detects))
        {
            return;
        }

        // The first crash may be the late effect of another mutant. The second one happened in a new process.
        if (trials is [.., var first, { Result.Outcome: Outcome.Started } second] && first == second)
        {
            progress.Trials.Add(second with { Result = second.Result with { Outcome = Outcome.Crashed } });
            return;
        }

        var isPassed = trials.Select(trial => trial.Result).Where(result => specs.Contains(result.Spec))
            .ToLookup(result => result.Outcome == Outcome.Passed);
        double spent = isPassed[true].Sum(CostOf);
        var untried = isPassed[false].Reverse().Select(result => result.Spec)
            .Concat(LikeliestFirst(mutant, specs))
            .Except(isPassed[true].Select(result => result.Spec));
        foreach (Result usual in untried.TakeWhile(_ => spent < budget).Select(spec => BaselineOf(spec).Result))
        {
            if (usual.Outcome == Outcome.Passed && Detects(mutant, usual))
            {
                return;
            }

            spent += CostOf(usual);
        }
    }

    private static double CostOf(Result result) => result.Cpu + result.Idle;

    private string[] Matching(string[] patterns)
        => [.. runner.Names.Where(name => patterns.Any(pattern => Regex.IsMatch(name, pattern)))];

    /// <summary>Prefers quick specs, and those that have detected other mutants of the same method.</summary>
    private IEnumerable<string> LikeliestFirst(Mutant mutant, string[] specs)
    {
        var near = _mutants.Where(other => (other.File, other.Method) == (mutant.File, mutant.Method))
            .Select(other => other.Id).ToHashSet();
        var detections = progress.Trials.Items.Where(trial => trial.Detects && near.Contains(trial.Mutant))
            .ToLookup(trial => trial.Result.Spec);
        return specs.Select(BaselineOf).Where(baseline => baseline.Reached.Contains(mutant.Id))
            .OrderBy(baseline => CostOf(baseline.Result) / (1 + (2 * detections[baseline.Result.Spec].Count())))
            .Select(baseline => baseline.Result.Spec);
    }

    /// <summary>The spec must fail with the mutant, pass without it, and fail with it again.</summary>
    private bool Detects(Mutant mutant, Result usual)
    {
        Console.WriteLine($"TESTING {mutant.File}");
        progress.Trials.Add(new Trial(mutant.Id, new Result(usual.Spec, Outcome.Started)));
        Result Mutated()
            => runner.Run(usual.Spec, _mutants.IndexOf(mutant), 1.5 + (4 * usual.Cpu), 2 + (3 * usual.Idle));

        Result result = Mutated();
        if (result.Outcome != Outcome.Passed)
        {
            Console.WriteLine($"{result.Outcome} with {mutant}");
            if (Unmutated(usual.Spec) is { Outcome: not Outcome.Passed } broken)
            {
                // The spec is unreliable, or a mutant has damaged this process.
                progress.Baselines.Add(new Baseline(broken, []));
                progress.Trials.Add(new Trial(mutant.Id, usual));
                Environment.Exit(1);
            }

            result = Mutated();
        }

        var trial = new Trial(mutant.Id, result.Outcome == Outcome.Passed ? usual : result);
        progress.Trials.Add(trial);
        return trial.Detects;
    }

    private Result Unmutated(string spec) => runner.Run(spec, MutantSwitch.None, cpuLimit: 120, idleLimit: 120);

    private Baseline BaselineOf(string spec)
    {
        if (_baselines.TryGetValue(spec, out Baseline? known))
        {
            return known;
        }

        progress.Baselines.Add(new Baseline(new Result(spec, Outcome.Started), []));
        bool[] reached = MutantSwitch.Reached = new bool[_mutants.Count];
        long compiled = JitInfo.GetCompiledMethodCount();
        Result result = Unmutated(spec);
        bool includesWarmUp = JitInfo.GetCompiledMethodCount() - compiled > CompiledMethodsMax;
        result = includesWarmUp && reached.Contains(true) ? Unmutated(spec) : result;
        var baseline = new Baseline(result, [.. _mutants.Where((_, at) => reached[at]).Select(mutant => mutant.Id)]);
        progress.Baselines.Add(baseline);
        return _baselines[spec] = baseline;
    }
}
