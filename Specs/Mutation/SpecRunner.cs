using System.Reflection;
using System.Runtime.ExceptionServices;
using Xunit;
using Xunit.Abstractions;
using Xunit.Sdk;

namespace ActorEtcd.Specs.Mutation;

/// <summary>Runs single specs in this process, so that the product is JIT-compiled once for many mutants.</summary>
internal sealed class SpecRunner
{
    /// <summary>Separates the name of a simulation from its seed.</summary>
    public const char SeedMark = '#';

    private static readonly TimeSpan Tick = TimeSpan.FromMilliseconds(100);

    /// <summary>A mutant is active only in this process, so specs that start others cannot detect it.</summary>
    private static readonly string[] Layers = ["Actors", "Persistence", "Host"];

    private readonly Dictionary<string, MethodInfo> _specs;
    private volatile bool _hasThreadFailed;

    public SpecRunner()
    {
        ExceptionHandling.SetUnhandledExceptionHandler(failure =>
        {
            Console.WriteLine($"UNHANDLED {failure}");
            return _hasThreadFailed = true;
        });
        _specs = Layers.SelectMany(layer => Assembly.Load($"ActorEtcd.Specs.{layer}").GetExportedTypes())
            .Where(type => !type.IsAbstract)
            .SelectMany(type => type.GetMethods())
            .Where(method => method.IsDefined(typeof(FactAttribute)))
            .ToDictionary(method => $"{method.ReflectedType}.{method.Name}");
    }

    public IEnumerable<string> Names => _specs.Keys;

    private static double CpuSeconds => Environment.CpuUsage.TotalTime.TotalSeconds;

    /// <summary>Neither limit counts the time in which the spec waits for a busy CPU or disk.</summary>
    public Result Run(string name, int mutant, double cpuLimit, double idleLimit)
    {
        string[] parts = name.Split(SeedMark);
        Environment.SetEnvironmentVariable("ACTOR_ETCD_SPECS_SEED", parts.ElementAtOrDefault(1));
        (MutantSwitch.Active, _hasThreadFailed) = (mutant, false);

        // A spec that hangs keeps its thread, so that must not be one of the pool.
        Task<RunSummary> run = Task.Factory.StartNew(
            () => RunAsync(_specs[parts[0]]), default, TaskCreationOptions.LongRunning, TaskScheduler.Default).Unwrap();
        (double cpu, double idle) = Await(run, cpuLimit, idleLimit);
        Outcome outcome = !run.IsCompleted ? Outcome.TimedOut
            : run.Result.Failed > 0 || _hasThreadFailed ? Outcome.Failed
            : Outcome.Passed;

        // Most endless loops end with their mutant. Any other would use up the limits of later specs.
        MutantSwitch.Active = MutantSwitch.None;
        if (Await(run, cpuLimit + 15, idleLimit: 0.2).Cpu >= cpuLimit + 15)
        {
            Environment.Exit(1);
        }

        return new Result(name, outcome, cpu, idle);
    }

    private static (double Cpu, double Idle) Await(Task run, double cpuLimit, double idleLimit)
    {
        (double start, double idle) = (CpuSeconds, 0);
        while (CpuSeconds - start < cpuLimit && idle < idleLimit && !run.Wait(Tick))
        {
            // This thread is always one of them.
            idle += Directory.EnumerateDirectories("/proc/self/task").Count(HasWork) > 1 ? 0 : Tick.TotalSeconds;
        }

        return (CpuSeconds - start, idle);
    }

    private static bool HasWork(string thread)
    {
        try
        {
            return File.ReadAllText($"{thread}/stat").Split(") ")[^1] is ['R' or 'D', ..];
        }
        catch (IOException)
        {
            // It has ended just now.
            return true;
        }
    }

    private static async Task<RunSummary> RunAsync(MethodInfo method)
    {
        Type type = method.ReflectedType!;
        var collection = new TestCollection(new TestAssembly(Reflector.Wrap(type.Assembly)), null, type.Name);
        var test = new TestMethod(new TestClass(collection, Reflector.Wrap(type)), Reflector.Wrap(method));
        var sink = new NullMessageSink();
        using XunitTestCase spec = method.IsDefined(typeof(TheoryAttribute))
            ? new XunitTheoryTestCase(sink, TestMethodDisplay.Method, TestMethodDisplayOptions.None, test)
            : new XunitTestCase(sink, TestMethodDisplay.Method, TestMethodDisplayOptions.None, test);
        using var output = new FailureOutput();
        using var cancellation = new CancellationTokenSource();
        return await new XunitTestClassRunner(
            test.TestClass, Reflector.Wrap(type), [spec], sink, output, new DefaultTestCaseOrderer(sink),
            new ExceptionAggregator(), cancellation, new Dictionary<Type, object>()).RunAsync();
    }

    private sealed class FailureOutput : IMessageBus
    {
        public bool QueueMessage(IMessageSinkMessage message)
        {
            if (message is ITestFailed failed)
            {
                Console.WriteLine($"FAILED {failed.Test.DisplayName}: {failed.ExceptionTypes[0]} {failed.Messages[0]}");
            }

            return message is not ITestFailed;
        }

        public void Dispose() { }
    }
}
