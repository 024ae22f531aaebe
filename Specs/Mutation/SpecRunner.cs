using System.Diagnostics;
using System.Reflection;
using System.Runtime.Loader;
using Xunit;
using Xunit.Abstractions;
using Xunit.Sdk;

namespace ActorEtcd.Specs.Mutation;

/// <summary>Runs single specs in this process, so that the product is JIT-compiled once for many mutants.</summary>
internal sealed class SpecRunner
{
    private readonly Dictionary<string, MethodInfo> _specs;

    public SpecRunner(string directory)
    {
        AssemblyLoadContext.Default.Resolving += (context, name) =>
        {
            string file = Path.GetFullPath($"{directory}/{name.Name}.dll");
            return File.Exists(file) ? context.LoadFromAssemblyPath(file) : null;
        };
        _specs = Assembly.Load("ActorEtcd.Specs").GetExportedTypes()
            .Where(type => !type.IsAbstract && !StartsProcesses(type))
            .SelectMany(type => type.GetMethods())
            .Where(method => method.IsDefined(typeof(FactAttribute)) && !StartsProcesses(method))
            .ToDictionary(method => $"{method.ReflectedType}.{method.Name}");
    }

    public static double CpuSeconds => Environment.CpuUsage.TotalTime.TotalSeconds;

    public IEnumerable<string> Names => _specs.Keys;

    /// <summary>Null after a timeout. The spec is then still running, so the process must end.</summary>
    public bool? Passes(string name, double cpuLimit, double waitLimit)
    {
        double start = CpuSeconds;
        var watch = Stopwatch.StartNew();
        Task<RunSummary> run = Task.Run(() => RunAsync(_specs[name]));
        while (!run.Wait(100))
        {
            // On a loaded machine, a second of CPU time can take ten.
            double used = CpuSeconds - start;
            if (used > cpuLimit || watch.Elapsed.TotalSeconds > waitLimit + (10 * used))
            {
                return null;
            }
        }

        return run.Result.Failed == 0;
    }

    private static bool StartsProcesses(MemberInfo member)
        => member.CustomAttributes.Any(trait => trait.ConstructorArguments is [_, { Value: "Processes" }]);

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
        object[] arguments = [.. type.GetConstructors()[0].GetParameters().Select(_ => output)];
        return await spec.RunAsync(sink, output, arguments, new ExceptionAggregator(), cancellation);
    }

    private sealed class FailureOutput : IMessageBus, ITestOutputHelper
    {
        public bool QueueMessage(IMessageSinkMessage message)
        {
            if (message is ITestFailed failed)
            {
                Console.WriteLine($"FAILED {failed.Test.DisplayName}: {failed.ExceptionTypes[0]} {failed.Messages[0]}");
            }

            return message is not ITestFailed;
        }

        public void WriteLine(string message) { }

        public void WriteLine(string format, params object[] args) { }

        public void Dispose() { }
    }
}
