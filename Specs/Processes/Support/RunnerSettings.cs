using System.Runtime.CompilerServices;

namespace ActorEtcd.Specs.Processes.Support;

/// <summary>
/// Settings that <c>test.sh</c> applies only to the test runner. Servers started by specs keep production memory settings.
/// </summary>
internal static class RunnerSettings
{
    [ModuleInitializer]
    internal static void KeepFromOthers() => Environment.SetEnvironmentVariable("DOTNET_GCgen0size", null);
}
