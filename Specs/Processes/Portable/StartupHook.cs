using System.Runtime.Loader;
using ActorEtcd.Specs.Processes.Chaos.Races;
using ActorEtcd.Specs.Processes.Host.Member.Arbiter;
using ActorEtcd.Specs.Processes.Portable;

/// <summary>
/// Runs specs inside a published program, whose runtime and assemblies they then use: Wine has no SDK for <c>dotnet test</c>. The runtime
/// calls this class, which must have no namespace, when <c>DOTNET_STARTUP_HOOKS</c> names this assembly.
/// </summary>
internal static class StartupHook
{
    public static void Initialize()
    {
        // A woven program is a server, and needs this assembly only for its pauses.
        if (ThreadPauses.TryStart())
        {
            return;
        }

        // The servers that specs start must not run specs.
        Environment.SetEnvironmentVariable("DOTNET_STARTUP_HOOKS", null);
        Environment.SetEnvironmentVariable("ACTOR_ETCD_BINARY", Environment.ProcessPath);
        string folder = Path.GetDirectoryName(typeof(StartupHook).Assembly.Location)!;
        AssemblyLoadContext.Default.Resolving += (context, name) =>
            Path.Combine(folder, name.Name + ".dll") is var file && File.Exists(file) ? context.LoadFromAssemblyPath(file) : null;
        string[] arguments = Environment.GetCommandLineArgs()[1..];
        Environment.Exit(arguments is [AkkaInstance.Command, var directory, var hocon]
            ? AkkaInstance.Run(directory, hocon)
            : SpecRunner.Run(arguments));
    }
}
