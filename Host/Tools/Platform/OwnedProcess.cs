using System.Diagnostics;
using System.Runtime.InteropServices;

namespace ActorEtcd.Host.Tools.Platform;

/// <summary>A child that runs this same program, is controlled by its parent alone, and does not outlive it.</summary>
internal static partial class OwnedProcess
{
    private const int SetParentDeathSignal = 1;
    private const int SigKill = 9;

    public static bool CanPause => !OperatingSystem.IsWindows();

    /// <summary>What must precede the arguments of this program if the process is the <c>dotnet</c> command.</summary>
    public static string[] AssemblyArguments
        => Path.GetFileNameWithoutExtension(Environment.ProcessPath) == "dotnet"
            ? [Environment.GetCommandLineArgs()[0]]
            : [];

    /// <summary>Start the result on a thread that lives as long as the child: Linux takes that thread for the parent.</summary>
    public static ProcessStartInfo StartInfo(IEnumerable<string> arguments)
    {
        string program = Environment.ProcessPath ?? throw new IOException("cannot find the file of this program");
        return new ProcessStartInfo(program, [.. AssemblyArguments, .. arguments])
        {
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        };
    }

    /// <summary>The child calls this first, on its main thread.</summary>
    public static void BindToParent()
    {
        if (!OperatingSystem.IsWindows())
        {
            // In the terminal's session, the shell's "fg" would resume a paused child.
            _ = SetSid();
        }

        if (OperatingSystem.IsLinux())
        {
            // A paused child cannot notice the end of its input.
            _ = Prctl(SetParentDeathSignal, SigKill, 0, 0, 0);
        }

        new Thread(ExitAtEndOfInput) { IsBackground = true }.Start();
    }

    /// <summary>Sends SIGSTOP.</summary>
    public static void Pause(Process child) => _ = Kill(child.Id, OperatingSystem.IsLinux() ? 19 : 17);

    /// <summary>Sends SIGCONT.</summary>
    public static void Resume(Process child) => _ = Kill(child.Id, OperatingSystem.IsLinux() ? 18 : 19);

    // The system closes the parent's end of the pipe, however the parent ends.
    private static void ExitAtEndOfInput()
    {
        using var input = StandardInput.Open();
        input.CopyTo(Stream.Null);
        using var self = Process.GetCurrentProcess();
        self.Kill();
    }

    [LibraryImport("libc", EntryPoint = "setsid")]
    private static partial int SetSid();

    [LibraryImport("libc", EntryPoint = "kill")]
    private static partial int Kill(int process, int signal);

    [LibraryImport("libc", EntryPoint = "prctl")]
    private static partial int Prctl(int option, nuint second, nuint third, nuint fourth, nuint fifth);
}
