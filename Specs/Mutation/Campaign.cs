using System.Diagnostics;
using System.Text.Json;
using System.Text.RegularExpressions;

namespace ActorEtcd.Specs.Mutation;

/// <summary>A spec's run without mutants, and the numbers of those that it reaches.</summary>
internal sealed record Baseline(bool Passed, double Cpu, double Seconds, int[] Reached);

/// <summary>The progress through a sample. It is kept in a file, because a mutant can end the process.</summary>
internal sealed record Campaign(Mutant[] Mutants, Dictionary<string, Baseline> Specs)
{
    private const string StateFile = ".cache/mutation/state.json";

    public static Campaign Load() => JsonSerializer.Deserialize<Campaign>(File.ReadAllBytes(StateFile))!;

    public void Save()
    {
        File.WriteAllBytes(StateFile + ".new", JsonSerializer.SerializeToUtf8Bytes(this));
        File.Move(StateFile + ".new", StateFile, overwrite: true);
    }

    /// <summary>Returns false if the rest needs a new process.</summary>
    public bool Continue(SpecRunner runner, double budget)
    {
        MutantSwitch.Reached = new bool[Mutants.Length];
        var wanted = new Regex(string.Join('|', Mutants.Select(mutant => mutant.Area.Specs).Distinct()));
        string[] unmeasured = [.. runner.Names.Where(name => wanted.IsMatch(name)).Except(Specs.Keys)];
        bool isDone = unmeasured.All(name => Measure(runner, name))
            && Mutants.Index().All(next => next.Item.Outcome != Outcome.Pending || Test(runner, next.Index, budget));
        Save();
        return isDone;
    }

    private bool Measure(SpecRunner runner, string name)
    {
        Specs[name] = new Baseline(Passed: false, 0, 0, []);
        Save();
        Array.Clear(MutantSwitch.Reached);
        double start = SpecRunner.CpuSeconds;
        var watch = Stopwatch.StartNew();
        bool? passed = runner.Passes(name, cpuLimit: 60, waitLimit: 120);
        int[] reached = [.. Enumerable.Range(0, Mutants.Length).Where(number => MutantSwitch.Reached[number])];
        Specs[name] = new Baseline(passed == true, SpecRunner.CpuSeconds - start, watch.Elapsed.TotalSeconds, reached);
        return passed is not null;
    }

    private bool Test(SpecRunner runner, int number, double budget)
    {
        Mutant mutant = Mutants[number];
        mutant.Outcome = Outcome.Crashed;
        Save();
        Console.WriteLine($"MUTANT {mutant.Id} {mutant.Description}");
        var covering = Specs
            .Where(spec => spec.Value.Passed && spec.Value.Reached.Contains(number))
            .Where(spec => Regex.IsMatch(spec.Key, mutant.Area.Specs))
            .OrderBy(spec => spec.Value.Seconds)
            .ToArray();
        double end = SpecRunner.CpuSeconds + budget;
        int passes = 0;
        foreach ((string name, Baseline baseline) in covering.TakeWhile(_ => SpecRunner.CpuSeconds < end))
        {
            bool? PassesWith(int active)
            {
                MutantSwitch.Active = active;
                return runner.Passes(name, 4 + (4 * baseline.Cpu), 15 + (2 * baseline.Seconds));
            }

            bool? passed = PassesWith(number);
            if (passed == true)
            {
                passes++;
                continue;
            }

            // A spec that also fails without the mutant proves nothing: an earlier one may have damaged shared state.
            if (passed == false && PassesWith(MutantSwitch.None) != true && mutant.Detail != name)
            {
                (mutant.Outcome, mutant.Detail) = (Outcome.Pending, name);
                return false;
            }

            (mutant.Outcome, mutant.Detail) = (passed is null ? Outcome.TimedOut : Outcome.Killed, name);
            return passed is not null;
        }

        mutant.Outcome = covering.Length == 0 ? Outcome.Uncovered : Outcome.Survived;
        mutant.Detail = $"{passes} of {covering.Length} specs";
        return true;
    }
}
