using Microsoft.Win32.SafeHandles;

namespace ActorEtcd.Host.Tools.Platform;

/// <summary>
/// Standard input, with line editing left to the terminal. On Unix, .NET's reader turns echo off until the process exits normally, so
/// what the user types between two reads is invisible.
/// </summary>
internal static class StandardInput
{
    public static Stream Open() => OperatingSystem.IsWindows()
        ? Console.OpenStandardInput()
        : new FileStream(new SafeFileHandle(0, ownsHandle: false), FileAccess.Read, bufferSize: 0);
}
