using System.ComponentModel;
using System.Runtime.InteropServices;
using ActorEtcd.Host.Client.Text;

namespace ActorEtcd.Host.Tools.Platform;

/// <summary>
/// Finds a program as Go's <c>exec.LookPath</c> does. .NET would look in its own directory and the current one before the PATH.
/// </summary>
internal static partial class ProgramPath
{
    private const int MayExecute = 1;

    /// <summary>A name with a directory stands for itself; any other is looked up in the directories of <paramref name="path"/>.</summary>
    /// <exception cref="Win32Exception">There is no such program, or only a relative entry of the PATH leads to it.</exception>
    public static string Find(string name, string? path)
    {
        if (Path.GetFileName(name) != name)
        {
            return name;
        }

        string file = OperatingSystem.IsWindows() && !Path.HasExtension(name) ? name + ".exe" : name;
        foreach (string directory in string.IsNullOrEmpty(path) ? [] : path.Split(Path.PathSeparator))
        {
            string candidate = Path.Join(directory, file);
            if (IsProgram(candidate))
            {
                return Path.IsPathRooted(candidate)
                    ? candidate
                    : throw new Win32Exception("cannot run executable found relative to current directory; give its path");
            }
        }

        throw new Win32Exception("executable file not found in $PATH");
    }

    // Directories have execute permission too, and only they have the entry ".".
    private static bool IsProgram(string path) => OperatingSystem.IsWindows() ? File.Exists(path) : IsExecutable(path) && !IsExecutable(path + "/.");

    private static bool IsExecutable(string path) => Access(LosslessUtf8.Encode(path + '\0'), MayExecute) == 0;

    [LibraryImport("libc", EntryPoint = "access")]
    private static partial int Access(ReadOnlySpan<byte> path, int mode);
}
