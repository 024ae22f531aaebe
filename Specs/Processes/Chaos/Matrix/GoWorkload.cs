using System.Diagnostics;
using System.Text.Json;
using ActorEtcd.Specs.Processes.Support;
using ActorEtcd.Specs.Support;

namespace ActorEtcd.Specs.Processes.Chaos.Matrix;

/// <summary>Runs <c>workload.go</c>, and passes what it observed to the chaos checkers.</summary>
internal sealed class GoWorkload : ChildProcess
{
    /// <summary>Writes under this prefix do not count for the gap.</summary>
    public const string KeysOfOthers = "own/other";

    private static readonly TimeSpan BuildWithin = TimeSpan.FromMinutes(15);
    private static readonly TimeSpan SearchWithin = TimeSpan.FromSeconds(10);
    private static readonly Lazy<Task<string>> Executable = new(BuildAsync);

    private readonly long _firstRevision;

    private GoWorkload(string executable, long firstRevision, string[] arguments)
        : base(new ProcessStartInfo(executable), [$"--revision={firstRevision}", .. arguments])
    {
        _firstRevision = firstRevision;
    }

    /// <summary>Returns once all sessions are open and requests are being sent.</summary>
    public static async Task<GoWorkload> StartAsync(long firstRevision, string[] arguments) => await ReadyAsync(
        new GoWorkload(await Executable.Value, firstRevision, arguments),
        static workload => workload.WaitForLineAsync("the load is running"));

    /// <summary>Ends the load, and waits until every watch has delivered the last write.</summary>
    /// <param name="onset">The timestamp of the fault's first moment.</param>
    /// <param name="folder">Where a history that is not linearizable is drawn.</param>
    public async Task<CellResult> FinishAsync(ChaosLog log, long onset, string folder)
    {
        long end = Stopwatch.GetTimestamp();
        Input.Close();
        if (await ExitCodeAsync() != 0)
        {
            throw new InvalidOperationException($"the workload failed: {string.Join('\n', Errors.TakeLast(20))}");
        }

        Records<Write>("write").ForEach(log.Add);
        Records<Read>("read").ForEach(log.Reads.Enqueue);
        Records<LockHold>("hold").ForEach(log.Holds.Enqueue);
        var watches = Records<Delivery>("event").ToLookup(one => one.Watch, one => one.Change);
        HistoryEvent[] history = [.. watches.MaxBy(watch => watch.Count())!];
        string[] values = [.. history.Select(change => change.Value).OfType<string>()];
        var failures = Records<Failure>("failure").Where(one => one.At >= onset).ToLookup(one => one.Kind);
        return new CellResult(
            Acknowledged: log.Acknowledged,
            Holds: log.Holds.Count,
            Repeated: values.Length - values.Distinct().Count(),
            FailedShort: failures["short"].Count(),
            FailedLong: failures["put"].Count() + failures["read"].Count() + failures["txn"].Count(),
            Lost5: failures["session5"].Count(),
            Lost10: failures["session10"].Count(),
            GapSeconds: LongestGap(log, onset, end).TotalSeconds,
            FailedJson: failures["json"].Count(),
            FailedPickFirst: failures["pick-first"].Count(),
            FailedSingle: failures["single"].Count(),
            EndedWatches: failures["watch"].Count(),
            EndedSingleWatches: failures["single-watch"].Count(),
            EndedJsonWatches: failures["json-watch"].Count(),
            Violations:
            [
                .. log.Violations,
                .. ChaosChecks.Run(history, log, _firstRevision),
                .. watches.SelectMany(watch => ChaosChecks.Compare(history, [.. watch], prefix: null)),
                .. new ModelChecks(log, folder, SearchWithin).Run(),
            ],
            Errors: [.. Summarize(failures.SelectMany(kind => kind), onset)]);
    }

    private static IEnumerable<string> Summarize(IEnumerable<Failure> failures, long onset) => failures
        .GroupBy(one => $"{one.Kind}: {one.Error}", one => Stopwatch.GetElapsedTime(onset, one.At).TotalSeconds)
        .Select(same => $"{same.Count()} from {same.Min():F1} to {same.Max():F1} s, {same.Key}");

    private static TimeSpan LongestGap(ChaosLog log, long onset, long end)
    {
        var acknowledged = log.Writes
            .Where(write => write.Revision != 0 && !write.Key.StartsWith(KeysOfOthers, StringComparison.Ordinal))
            .Select(write => write.FinishedAt);
        long[] times = [onset, .. acknowledged.Where(time => time > onset && time < end).Order(), end];
        return times.Zip(times.Skip(1), Stopwatch.GetElapsedTime).Max();
    }

    private static async Task<string> BuildAsync()
    {
        string executable = Path.Combine(Repository.Root, ".cache/go/workload");
        string[] sources = Directory.GetFiles(Path.Combine(Repository.Root, "Specs/Processes/Chaos/Matrix"), "*.go");
        await using var build = new ChildProcess(
            new ProcessStartInfo(Path.Combine(Repository.Root, "Specs/Processes/Conformance/ClientLibraries/go.sh")),
            ["build", "-o", executable, .. sources]);
        return await build.ExitCodeAsync(BuildWithin) == 0
            ? executable
            : throw new InvalidOperationException($"workload.go was not built; run Specs/install.sh\n{build.Log}");
    }

    private List<T> Records<T>(string kind) =>
    [
        .. Output
            .Where(line => line.StartsWith(kind, StringComparison.Ordinal))
            .Select(line => JsonSerializer.Deserialize<T>(line.AsSpan(kind.Length))!),
    ];

    private sealed record Delivery(string Watch, HistoryEvent Change);

    private sealed record Failure(string Kind, long At, string Error);
}
