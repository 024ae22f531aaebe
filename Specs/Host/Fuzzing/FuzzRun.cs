using System.Diagnostics;

namespace ActorEtcd.Specs.Host.Fuzzing;

/// <summary>Feeds one target with mutated inputs and collects distinct findings: exceptions, excessive allocation and hangs.</summary>
internal sealed class FuzzRun(FuzzTarget target, int seed, CoverageMap? coverage)
{
    // Covers buffer pools and lazy initialization. A length field that is trusted exceeds it.
    private const long AllocatedBytesBase = 4 << 20;
    private const long AllocatedBytesPerByte = 1024;
    private const int ShownBytesMax = 2048;

    private static readonly TimeSpan HangTimeout = TimeSpan.FromMinutes(2);

    private readonly Dictionary<string, string> _findings = [];
    private volatile Tuple<string, byte[]>? _current;
    private int _executions;
    private int _accepted;

    /// <summary>Runs the target's fixed number of inputs, or with coverage feedback for the given time.</summary>
    /// <returns>A line of statistics, and the findings.</returns>
    public static (string Summary, string[] Findings) Of(string name, int seed, TimeSpan? guidedFor)
    {
        CoverageMap? map = guidedFor is null ? null : new CoverageMap();
        using var target = (FuzzTarget)Activator.CreateInstance(typeof(FuzzTarget).Assembly.GetType($"{typeof(FuzzTarget).Namespace}.Targets.{name}")!)!;
        return new FuzzRun(target, seed, map).Watch(guidedFor);
    }

    public (string Summary, string[] Findings) Watch(TimeSpan? duration)
    {
        Task<string> running = Task.Factory.StartNew(() => Run(duration), CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);
        for (Tuple<string, byte[]>? before = null; !running.Wait(HangTimeout); before = _current)
        {
            if (_current is { } stuck && ReferenceEquals(stuck, before))
            {
                return ($"seed {seed}", [$"hangs on {Show(stuck.Item1, stuck.Item2)}"]);
            }
        }

        return (running.Result, [.. _findings.Values]);
    }

    private static string Show(string kind, byte[] bytes)
        => $"{kind} input of {bytes.Length} bytes {Convert.ToHexString(bytes.AsSpan(0, Math.Min(bytes.Length, ShownBytesMax)))}";

    private string Run(TimeSpan? duration)
    {
        var random = new Random(seed);
        var mutator = new Mutator(random);
        List<FuzzInput> corpus = [.. target.Seeds(random)];
        foreach (FuzzInput valid in corpus)
        {
            byte[] bytes = target.Assemble(valid);
            if (!Execute(valid.Kind, bytes))
            {
                _findings.TryAdd("seed", $"refuses the valid {Show(valid.Kind, bytes)}");
            }

            coverage?.Merge(() => Execute(valid.Kind, bytes));
        }

        // The seeds paid for static initialization.
        _findings.Remove("allocation");
        int seedEdges = coverage?.Edges ?? 0;
        (_executions, _accepted) = (0, 0);
        for (var clock = Stopwatch.StartNew(); duration is null ? _executions < target.ShortRunInputs : clock.Elapsed < duration;)
        {
            FuzzInput input = mutator.Pick(corpus);
            bool isRaw = random.Next(5) == 0;
            input = isRaw ? input : mutator.Mutate(input, mutator.Pick(corpus));
            byte[] bytes = target.Assemble(input);

            // A raw mutation reaches the lengths and checksums too.
            bytes = isRaw ? mutator.MutateBytes(bytes, bytes) : bytes;
            Execute(input.Kind, bytes);
            if (coverage?.Merge(() => Execute(input.Kind, bytes)) == true && !isRaw)
            {
                corpus.Add(input);
            }
        }

        if (_accepted == 0 || _accepted == _executions)
        {
            _findings.Add("verdict", "all mutated inputs have the same verdict, so the target tests too little");
        }

        string edges = coverage is null ? string.Empty : $", {coverage.Edges} edges ({seedEdges} from seeds), corpus of {corpus.Count}";
        return $"{target.GetType().Name}, seed {seed}: {_executions} inputs, {_accepted} accepted{edges}, {_findings.Count} findings";
    }

    private bool Execute(string kind, byte[] bytes)
    {
        _current = Tuple.Create(kind, bytes);
        _executions++;
        coverage?.Clear();
        long before = GC.GetAllocatedBytesForCurrentThread();
        try
        {
            bool isAccepted = target.Check(kind, bytes);
            long allocated = GC.GetAllocatedBytesForCurrentThread() - before;
            if (allocated > AllocatedBytesBase + (AllocatedBytesPerByte * bytes.Length))
            {
                _findings.TryAdd("allocation", $"allocates {allocated} bytes for {Show(kind, bytes)}");
            }

            _accepted += isAccepted ? 1 : 0;
            return isAccepted;
        }
        catch (Exception error)
        {
            string? place = error.StackTrace?.Split('\n').FirstOrDefault(static frame => frame.Contains(" ActorEtcd.", StringComparison.Ordinal));
            _findings.TryAdd($"{error.GetType()} {place}", $"fails on {Show(kind, bytes)}\n{error}");
            return false;
        }
    }
}
