using System.ComponentModel;
using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace ActorEtcd.Persistence.Platform;

/// <summary>
/// Memory outside the managed heap at fixed addresses, on Linux. A region can be exchanged for a file with the same content while
/// others read it.
/// </summary>
internal static unsafe partial class MemoryMap
{
    private const int ProtectRead = 1;
    private const int ProtectReadWrite = 3;
    private const int MapShared = 0x01;
    private const int MapPrivate = 0x02;
    private const int MapFixed = 0x10;
    private const int MapAnonymous = 0x20;
    private const int MapNoReserve = 0x4000;
    private const int AdviseRandom = 1;
    private const int AdviseWillNeed = 3;
    private const int AdviseDontNeed = 4;
    private const int AdvisePopulateRead = 22;
    private const int RemapToAddress = 0x1 | 0x2;
    private const int InvalidArgument = 22;
    private const nint Failed = -1;

    /// <summary>The kernel cuts a prefetch to the device's read-ahead size, of which this is the default.</summary>
    private const int PrefetchBytesMax = 128 * 1024;

    /// <summary>Allocates writable memory, whose pages are committed on first write.</summary>
    public static nint Allocate(nint length) =>
        Checked(Map(0, length, ProtectReadWrite, MapPrivate | MapAnonymous | MapNoReserve, -1, 0));

    /// <summary>Maps the beginning of a file read-only.</summary>
    public static nint MapFile(SafeFileHandle file, nint length) =>
        Checked(MapHandle(0, length, ProtectRead, MapShared, file, 0));

    /// <summary>
    /// Maps the beginning of a file over memory that holds the same bytes. Readers
    /// notice nothing, and the operating system may drop the pages when memory is short.
    /// </summary>
    public static void ReplaceByFile(nint address, SafeFileHandle file, nint length) =>
        Checked(MapHandle(address, length, ProtectRead, MapShared | MapFixed, file, 0));

    /// <summary>Atomically replaces a mapped file with a copy in memory; readers notice nothing.</summary>
    public static bool TryReplaceByCopy(nint address, nint length)
    {
        // An unreadable page is an error here, but a signal in the copy. Kernels before 5.14 lack this advice.
        if (Advise(address, length, AdvisePopulateRead) != 0 && Marshal.GetLastPInvokeError() != InvalidArgument)
        {
            return false;
        }

        // Shared, because ReleasePages would zero private memory.
        var copy = Map(0, length, ProtectReadWrite, MapShared | MapAnonymous, -1, 0);
        if (copy == Failed)
        {
            return false;
        }

        NativeMemory.Copy((void*)address, (void*)copy, (nuint)length);
        Checked(Remap(copy, length, length, RemapToAddress, address));
        return true;
    }

    /// <summary>Releases the pages of a mapped file; they are read again on demand.</summary>
    public static void ReleasePages(nint address, nint length) => _ = Advise(address, length, AdviseDontNeed);

    public static void DisableReadAhead(nint address, nint length) => _ = Advise(address, length, AdviseRandom);

    /// <summary>Starts reading the pages of a mapped file, and does not wait for them. The address is that of a page.</summary>
    public static void Prefetch(nint address, nint length)
    {
        for (nint done = 0; done < length; done += PrefetchBytesMax)
        {
            _ = Advise(address + done, Math.Min(PrefetchBytesMax, length - done), AdviseWillNeed);
        }
    }

    public static void Free(nint address, nint length) => _ = Unmap(address, length);

    private static nint Checked(nint address)
    {
        if (address != Failed)
        {
            return address;
        }

        var cause = new Win32Exception(Marshal.GetLastPInvokeError());
        throw new IOException($"mmap: {cause.Message}", cause) { HResult = cause.NativeErrorCode };
    }

    [LibraryImport("libc", EntryPoint = "mmap", SetLastError = true)]
    private static partial nint Map(nint address, nint length, int protection, int flags, int file, nint offset);

    [LibraryImport("libc", EntryPoint = "mmap", SetLastError = true)]
    private static partial nint MapHandle(
        nint address, nint length, int protection, int flags, SafeFileHandle file, nint offset);

    [LibraryImport("libc", EntryPoint = "mremap", SetLastError = true)]
    private static partial nint Remap(nint address, nint length, nint newLength, int flags, nint newAddress);

    [LibraryImport("libc", EntryPoint = "munmap", SetLastError = true)]
    private static partial int Unmap(nint address, nint length);

    [LibraryImport("libc", EntryPoint = "madvise", SetLastError = true)]
    private static partial int Advise(nint address, nint length, int advice);
}
