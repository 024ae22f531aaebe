using System.Diagnostics;

namespace ActorEtcd.Specs.Processes.Support;

/// <summary>Shows the program other system files, in a mount namespace of its own.</summary>
internal static class OwnMounts
{
    /// <param name="mounts">Shell commands that run first, as the namespace's root.</param>
    public static ProcessStartInfo Program(string mounts, params string[] arguments)
    {
        var program = ActorEtcdProcess.Executable();
        string[] shell = ["--user", "--map-root-user", "--mount", "sh", "-ec", $"{mounts}; exec \"$@\"", "sh"];
        return new ProcessStartInfo("unshare", [.. shell, program.FileName, .. program.ArgumentList, .. arguments]);
    }

    public static async Task<(int ExitCode, string Errors)> RunAsync(ProcessStartInfo start)
    {
        start.RedirectStandardError = true;
        using var process = Process.Start(start)!;
        using var deadline = new CancellationTokenSource(TimeSpan.FromMinutes(1));
        using var kill = deadline.Token.Register(process.Kill);
        var errors = await process.StandardError.ReadToEndAsync();
        await process.WaitForExitAsync();
        return (process.ExitCode, errors);
    }
}
