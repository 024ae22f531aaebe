namespace ActorEtcd.Host.Tools.Platform;

/// <summary>The operating system's command interpreter.</summary>
internal static class SystemShell
{
    /// <summary>The program and the arguments that run a command line.</summary>
    public static string[] Running(string command) => OperatingSystem.IsWindows() ? ["cmd.exe", "/c", command] : ["/bin/sh", "-c", command];
}
