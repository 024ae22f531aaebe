using ActorEtcd.Persistence.Platform;

namespace ActorEtcd.Persistence.Journal;

/// <summary>Writes one line to standard error and exits the process with code 1.</summary>
internal sealed class ProcessExitFatalHandler : IFatalHandler
{
    public static readonly ProcessExitFatalHandler Instance = new();

    private const int ExitCode = 1;

    private ProcessExitFatalHandler()
    {
    }

    public void Fatal(string message, Exception cause)
    {
        Console.Error.WriteLine($"fatal: {message}: {cause.Message}");
        Console.Error.Flush();
        SystemCalls.ExitNow(ExitCode);
    }
}
