using System.Diagnostics;
using ActorEtcd.Specs.Simulation.Cluster;
using ActorEtcd.Specs.Support;
using Xunit;

namespace ActorEtcd.Specs.Processes.Simulation;

public sealed class DeterminismSpec
{
    /// <summary>The hashes of strings, by which Akka.NET keeps an actor's children in order, differ from process to process.</summary>
    [Fact]
    public async Task Seed_gives_the_same_run_in_another_process()
    {
        const int Seed = 18;
        SimRun here = SimRun.Of(SimSettings.Random(Seed));
        string[] runs = await Task.WhenAll(Enumerable.Range(0, SpecEnvironment.Length(brief: 1, full: 3)).Select(static _ => RunElsewhere(Seed)));
        Assert.All(runs, run => Assert.Contains($"{here.Steps} steps, trace hash {here.TraceHash:x16}", run, StringComparison.Ordinal));
    }

    private static async Task<string> RunElsewhere(int seed)
    {
        // The specs have the libraries that the program needs; next to it here some are missing.
        string specs = Path.ChangeExtension(typeof(DeterminismSpec).Assembly.Location, null);
        string[] arguments =
        [
            "exec", "--runtimeconfig", $"{specs}.runtimeconfig.json", "--depsfile", $"{specs}.deps.json",
            typeof(SimRun).Assembly.Location, "--seed", $"{seed}", "--quiet",
        ];
        using Process process = Process.Start(new ProcessStartInfo("dotnet", arguments) { RedirectStandardOutput = true })!;
        string output = await process.StandardOutput.ReadToEndAsync();
        await process.WaitForExitAsync();
        return output;
    }
}
