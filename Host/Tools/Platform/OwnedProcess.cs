using System.Diagnostics;
using System.Runtime.InteropServices;
using System.Runtime.Versioning;

namespace ActorEtcd.Host.Tools.Platform;

/// <summary>A child that runs this same program, is controlled by its parent alone, and does not outlive it.</summary>
internal static class OwnedProcess
{
    [UnsupportedOSPlatformGuard("windows")]
    public static bool CanPause => !OperatingSystem.IsWindows();

    /// <summary>What must precede the arguments of this program if the process is the <c>dotnet</c> command.</summary>
    public static string[] AssemblyArguments
        => Path.GetFileNameWithoutExtension(Environment.ProcessPath) == "dotnet"
            ? [Environment.GetCommandLineArgs()[0]]
            : [];

    public static ProcessStartInfo StartInfo(IEnumerable<string> arguments)
    {
        string program = Environment.ProcessPath ?? throw new IOException("cannot find the file of this program");
        var start = new ProcessStartInfo(program, [.. AssemblyArguments, .. arguments])
        {
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            RedirectStandardError = true,

            // In the terminal's session, the shell's "fg" would resume a paused child.
            StartDetached = true,
        };
        if (OperatingSystem.IsLinux())
        {
            // A paused child cannot notice the end of its input. macOS has no such setting.
            start.KillOnParentExit = true;
        }

        return start;
    }

    /// <summary>The child calls this first.</summary>
    public static void BindToParent() => new Thread(ExitAtEndOfInput) { IsBackground = true }.Start();

    /// <summary>Sends SIGSTOP, for which .NET has no name.</summary>
    public static void Pause(Process child) => child.Signal((PosixSignal)(OperatingSystem.IsLinux() ? 19 : 17));

    public static void Resume(Process child)
    {
        if (CanPause)
        {
            child.Signal(PosixSignal.SIGCONT);
        }
    }

    // The system closes the parent's end of the pipe, however the parent ends.
    private static void ExitAtEndOfInput()
    {
        using var input = StandardInput.Open();
        input.CopyTo(Stream.Null);
        using var self = Process.GetCurrentProcess();
        self.Kill();
    }
}
