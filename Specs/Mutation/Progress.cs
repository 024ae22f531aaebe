using System.Text.RegularExpressions;

namespace ActorEtcd.Specs.Mutation;

internal enum Outcome { Started, Passed, Failed, TimedOut, Crashed, DetectedInEarlierBuild }

/// <summary>A run of a spec, with the seconds that it computed and those in which no thread had work.</summary>
internal sealed record Result(string Spec, Outcome Outcome, double Cpu = 0, double Idle = 0);

/// <summary>A run without a mutant, and the ids of those that could have changed it.</summary>
internal sealed record Baseline(Result Result, HashSet<string> Reached);

internal sealed record Trial(string Mutant, Result Result)
{
    internal bool Detects => Result.Outcome is Outcome.Failed or Outcome.TimedOut or Outcome.Crashed;
}

/// <summary>Everything that a run needs to resume.</summary>
internal sealed class Progress(string directory)
{
    public Journal<Mutant> Mutants { get; } = new($"{directory}/mutants.jsonl");

    public Journal<Baseline> Baselines { get; } = new($"{directory}/baselines.jsonl");

    public Journal<Trial> Trials { get; } = new($"{directory}/trials.jsonl");

    /// <summary>Forgets the results of those specs, and what was interrupted: that was no crash.</summary>
    public void Forget(Regex specs)
    {
        Baselines.Replace(
            Baselines.Items.Where(run => run.Result.Outcome == Outcome.Passed && !specs.IsMatch(run.Result.Spec)));
        Trials.Replace(
            from trial in Trials.Items
            let isOld = specs.IsMatch(trial.Result.Spec)
            where trial.Result.Outcome != Outcome.Started && !(isOld && trial.Result.Outcome == Outcome.Passed)
            select isOld ? trial with { Result = new(trial.Result.Spec, Outcome.DetectedInEarlierBuild) } : trial);
    }
}
