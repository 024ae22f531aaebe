using System.Text.Json;
using ActorEtcd.Specs.Support;
using Xunit;

namespace ActorEtcd.Specs.Processes.Chaos.Matrix;

/// <summary>Single faults under etcd's Go client, which decides from our statuses what to repeat and where.</summary>
public sealed class FaultMatrixSpec
{
    private static readonly JsonSerializerOptions Indented = new() { WriteIndented = true };

    /// <summary>The cells mostly wait, so they run side by side.</summary>
    [Fact]
    [Trait("Category", "Long")]
    public async Task Go_client_under_stalls_isolation_and_a_kill_repeats_no_write_and_keeps_its_sessions()
    {
        using var stalls = new StallDetector(isOfProcess: true);
        string[] cells = ["stalls.3", "follower-isolate.3", "leader-kill.tls"];
        string folder = Path.Combine(Repository.Root, ".cache", "matrix", "specs");

        await Task.WhenAll(cells.Select(cell => Task.Run(async () =>
        {
            CellResult result = await RunAsync(cell, folder);

            // A session that has to move to another member has only a second or two to spare.
            TimeSpan stall = TimeSpan.FromSeconds(1);
            bool hasStalled = stalls.Explains(DateTimeOffset.UtcNow, stall, stall, before: 2 * MatrixFaults.Length);
            string report = $"{cell}: {JsonSerializer.Serialize(result, Indented)}\n{stalls}; logs are in {folder}";
            Assert.True(result is { Repeated: 0, Violations: [], Acknowledged: > 0, EndedJsonWatches: 0 }, report);
            Assert.True(result is { Lost10: <= 2, FailedJson: <= 2 } || hasStalled, report);
        })));
    }

    /// <summary>The part of <c>run.py</c> that measures. The script judges the results.</summary>
    [LongFact]
    public Task Cells_of_the_command_are_measured()
    {
        // This setting is for the proxies, and the members must not inherit it.
        Environment.SetEnvironmentVariable("DOTNET_ThreadPool_UnfairSemaphoreSpinLimit", null);
        var options = new ParallelOptions { MaxDegreeOfParallelism = JsonSerializer.Deserialize<int>(Option("JOBS")) };
        return Parallel.ForEachAsync(Option("CELLS").Split(','), options, static async (cell, cancellation) =>
        {
            try
            {
                await RunAsync(cell, Option("DIR"));
            }
            catch (Exception failure)
            {
                string file = Path.Combine(Option("DIR"), cell, "failure.log");
                await File.WriteAllTextAsync(file, failure.ToString(), cancellation);
            }
        });
    }

    private static async Task<CellResult> RunAsync(string cell, string folder)
    {
        CellResult result = await MatrixCell.RunAsync(cell, Path.Combine(folder, cell));
        string json = JsonSerializer.Serialize(result, Indented);
        await File.WriteAllTextAsync(Path.Combine(folder, cell, "result.json"), json);
        return result;
    }

    private static string Option(string name) => Environment.GetEnvironmentVariable("ACTOR_ETCD_SPECS_MATRIX_" + name)
        ?? throw new InvalidOperationException("start this spec with Specs/Processes/Chaos/Matrix/run.py");
}
