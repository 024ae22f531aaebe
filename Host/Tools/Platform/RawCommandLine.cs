using System.Collections;
using ActorEtcd.Host.Client.Text;

namespace ActorEtcd.Host.Tools.Platform;

/// <summary>The arguments and environment as the kernel passed them. The runtime replaces bytes that are not UTF-8.</summary>
internal static class RawCommandLine
{
    /// <summary>All arguments, beginning with the program's name. Linux only.</summary>
    public static List<string> Read() => Split(File.ReadAllBytes("/proc/self/cmdline"));

    /// <summary>Returns the file name in argv[0]. It comes from /proc because the runtime resolves symlinks.</summary>
    public static string CalledAs() => OperatingSystem.IsLinux()
        ? Path.GetFileName(Read()[0])
        : Path.GetFileNameWithoutExtension(Environment.ProcessPath) ?? "";

    /// <summary>The original form of the last arguments of the process.</summary>
    public static IReadOnlyList<string> Restore(string[] last) => OperatingSystem.IsLinux() ? Read()[^last.Length..] : last;

    public static Dictionary<string, string> Variables()
    {
        var variables = new Dictionary<string, string>(StringComparer.Ordinal);
        try
        {
            foreach (string entry in Split(File.ReadAllBytes("/proc/self/environ")))
            {
                if (entry.Split('=', 2) is [var name, var value])
                {
                    variables.TryAdd(name, value);
                }
            }
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            // Not Linux, or a program with file capabilities, which may not read this file.
            foreach (DictionaryEntry variable in Environment.GetEnvironmentVariables())
            {
                variables[(string)variable.Key] = (string?)variable.Value ?? "";
            }
        }

        return variables;
    }

    // Each string ends with NUL.
    private static List<string> Split(byte[] strings) => [.. LosslessUtf8.Decode(strings).Split('\0')[..^1]];
}
