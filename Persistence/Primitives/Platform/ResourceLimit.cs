using System.Runtime.InteropServices;

namespace ActorEtcd.Persistence.Platform;

/// <summary>A <c>struct rlimit</c> of this process. The resources have the numbers of Linux.</summary>
[StructLayout(LayoutKind.Sequential)]
internal readonly partial record struct ResourceLimit(nuint Soft, nuint Hard)
{
    public const int OpenFiles = 7;
    public const int FileLocks = 10;

    /// <returns>Null if it is unknown.</returns>
    public static ResourceLimit? Of(int resource) => Os.IsLinux && Get(resource, out var limit) == 0 ? limit : null;

    public bool TrySet(int resource) => Set(resource, this) == 0;

    [LibraryImport("libc", EntryPoint = "getrlimit")]
    private static partial int Get(int resource, out ResourceLimit limit);

    [LibraryImport("libc", EntryPoint = "setrlimit")]
    private static partial int Set(int resource, in ResourceLimit limit);
}
