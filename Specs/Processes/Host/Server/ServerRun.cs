using System.Diagnostics;
using ActorEtcd.Specs.Processes.Support;

namespace ActorEtcd.Specs.Processes.Host.Server;

/// <summary>One run of the executable without inherited <c>ETCD</c> variables, for specs about output and exit codes.</summary>
internal sealed class ServerRun : ChildProcess
{
    private ServerRun(ProcessStartInfo start, IEnumerable<string> arguments, IReadOnlyDictionary<string, string>? environment)
        : base(start, arguments, environment)
    {
    }

    public static ServerRun Start(
        IEnumerable<string> arguments,
        IReadOnlyDictionary<string, string>? environment = null,
        string? workingDirectory = null)
        => Start(ActorEtcdProcess.Executable(), arguments, environment, workingDirectory);

    /// <summary>Runs a program that starts the server.</summary>
    public static ServerRun Start(
        ProcessStartInfo start,
        IEnumerable<string> arguments,
        IReadOnlyDictionary<string, string>? environment = null,
        string? workingDirectory = null)
    {
        start.WorkingDirectory = workingDirectory ?? Path.GetTempPath();
        foreach (string name in start.Environment.Keys.Where(name => name.StartsWith("ETCD", StringComparison.Ordinal)).ToArray())
        {
            start.Environment.Remove(name);
        }

        return new ServerRun(start, arguments, environment);
    }

    /// <summary>Runs until the process exits.</summary>
    public static async Task<ServerRun> ToEndAsync(params string[] arguments)
    {
        ServerRun run = Start(arguments);
        await run.ExitCodeAsync();
        return run;
    }

    /// <summary>Starts and waits until clients are served.</summary>
    public static Task<ServerRun> ServingAsync(IEnumerable<string> arguments)
        => ServingAsync(ActorEtcdProcess.Executable(), arguments, workingDirectory: null);

    /// <summary>Starts the server through another program and waits until clients are served.</summary>
    public static Task<ServerRun> ServingAsync(ProcessStartInfo start, IEnumerable<string> arguments, string? workingDirectory)
        => ReadyAsync(Start(start, arguments, workingDirectory: workingDirectory), static run => run.ServesAsync());

    public Task ServesAsync() => WaitForLineAsync("ready to serve client requests");
}
