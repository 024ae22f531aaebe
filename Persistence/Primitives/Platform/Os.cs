using System.Runtime.Versioning;

namespace ActorEtcd.Persistence.Platform;

/// <summary>Chooses between the Linux path and the portable path, which Windows and macOS take.</summary>
internal static class Os
{
    /// <summary>The value 1 selects the portable path on Linux, under Windows' <see cref="SharingRules"/>. For tests.</summary>
    public const string PortableVariable = "ACTOR_ETCD_PORTABLE";

    /// <summary>Whether calls that only Linux has are in use.</summary>
    [SupportedOSPlatformGuard("linux")]
    public static bool IsLinux { get; } = OperatingSystem.IsLinux() && Environment.GetEnvironmentVariable(PortableVariable) != "1";

    /// <summary>Whether error numbers are <c>errno</c> values.</summary>
    public static bool HasErrno => !OperatingSystem.IsWindows();

    /// <summary>The <c>errno</c> value EDQUOT.</summary>
    public static int QuotaExceeded => OperatingSystem.IsMacOS() ? 69 : 122;

    /// <summary>Signals whose default is to end a process, and which etcd ignores: SIGUSR1, SIGUSR2, SIGALRM, SIGIO and SIGPWR.</summary>
    /// <remarks>On macOS, the runtime suspends its threads with SIGUSR1.</remarks>
    public static int[] UnusedSignals => OperatingSystem.IsLinux() ? [10, 12, 14, 29, 30] : OperatingSystem.IsMacOS() ? [31, 14, 23] : [];
}
