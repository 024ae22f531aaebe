using System.ComponentModel;
using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace ActorEtcd.Persistence.Platform;

/// <summary>System calls that .NET does not offer: fdatasync, directory fsync and preallocation.</summary>
internal static partial class SystemCalls
{
    private const int ReadOnly = 0;
    private const int AdviseDontNeed = 4;
    private const int Interrupted = 4;
    private const int NotSupported = 95;
    private const int SetStatusFlags = 4;
    private const int Append = 0x400;
    private const int SetSignal = 10;
    private const int SetLease = 1024;
    private const int WriteLock = 1;
    private const int Unlock = 2;
    private const int UrgentSignal = 23;
    private const int SyncRangeWrite = 2;
    private const int MacFullFsync = 51;

    // Binds these calls as the dynamic linker would, so that preloaded libraries, such as fault injectors, see them.
    static SystemCalls() => NativeLibrary.SetDllImportResolver(
        typeof(SystemCalls).Assembly, static (name, _, _) => name == "libc" && OperatingSystem.IsLinux() ? NativeLibrary.GetMainProgramHandle() : 0);

    /// <summary><c>O_DIRECT</c>, whose number depends on the processor; 0 where it is not known.</summary>
    private static int Direct => RuntimeInformation.ProcessArchitecture switch
    {
        Architecture.X64 => 0x4000,
        Architecture.Arm64 => 0x10000,
        _ => 0,
    };

    /// <summary><c>fsync</c>. On Unix, .NET's <c>FlushToDisk</c> and <c>Flush(true)</c> discard <c>EROFS</c>.</summary>
    public static void FlushAll(SafeFileHandle file)
    {
        if (OperatingSystem.IsWindows())
        {
#pragma warning disable RS0030 // On Windows it does throw.
            RandomAccess.FlushToDisk(file);
#pragma warning restore RS0030
            return;
        }

        // On macOS, a plain fsync leaves the data in the drive's cache.
        while ((OperatingSystem.IsMacOS() ? Fcntl(file, MacFullFsync, 0) : Fsync(file)) != 0)
        {
            ThrowUnlessInterrupted("fsync");
        }
    }

    /// <summary>Forces the file's data, and the metadata needed to read it back, to the device.</summary>
    public static void FlushData(SafeFileHandle file)
    {
        if (!Os.IsLinux)
        {
            FlushAll(file);
            return;
        }

        while (FdataSync(file) != 0)
        {
            ThrowUnlessInterrupted("fdatasync");
        }
    }

    /// <summary>Forces the directory's entries to the device; without it a created, renamed or deleted file may come back.</summary>
    public static void FlushDirectory(string directory)
    {
        if (OperatingSystem.IsWindows())
        {
            WindowsCalls.FlushDirectory(directory);
            return;
        }

        var descriptor = Open(directory, ReadOnly);
        if (descriptor < 0)
        {
            throw Failure("open", directory);
        }

        using var handle = new SafeFileHandle(descriptor, ownsHandle: true);
        while (Fsync(handle) != 0)
        {
            ThrowUnlessInterrupted("fsync", directory);
        }
    }

    /// <summary><c>rename</c> and nothing else: when it fails, <c>File.Move</c> may fall back to a copy that is never fsynced.</summary>
    public static void Rename(string from, string to)
    {
        if (Os.IsLinux)
        {
            PosixRename(from, to);
        }
        else
        {
            PortableFiles.Rename(from, to);
        }
    }

    public static void PosixRename(string from, string to)
    {
        if (RenamePath(from, to) != 0)
        {
            throw Failure("rename", $"{from} {to}");
        }
    }

    /// <summary>Deletes the file, if it exists.</summary>
    public static void Delete(string path)
    {
        if (Os.IsLinux)
        {
            File.Delete(path);
        }
        else
        {
            PortableFiles.Delete(path);
        }
    }

    /// <summary>Reserves space that reads as zeros up to the length, so that appending cannot run out of it half-way.</summary>
    public static void Reserve(SafeFileHandle file, long length)
    {
        if (!Os.IsLinux)
        {
            Extend(file, length);
            return;
        }

        while (Fallocate(file, 0, 0, length) != 0)
        {
            if (Marshal.GetLastPInvokeError() == NotSupported)
            {
                Extend(file, length);
                return;
            }

            ThrowUnlessInterrupted("fallocate");
        }
    }

    /// <summary>Exits immediately, without exit handlers, which could deadlock on the calling thread.</summary>
    public static void ExitNow(int code)
    {
        if (OperatingSystem.IsWindows())
        {
            WindowsCalls.ExitNow(code);
        }

        Exit(code);
    }

    /// <summary>Advises the kernel to evict the file from the page cache.</summary>
    public static void DropCache(SafeFileHandle file)
    {
        if (Os.IsLinux)
        {
            _ = Fadvise(file, 0, 0, AdviseDontNeed);
        }
    }

    /// <summary>Starts writing a part of the file to the device. The fsync that must follow is shorter, and reports any error.</summary>
    public static void StartWriteback(SafeFileHandle file, long offset, long length)
    {
        if (Os.IsLinux)
        {
            _ = SyncFileRange(file, offset, length, SyncRangeWrite);
        }
    }

    /// <summary>
    /// Linux grants a write lease only on a file that nobody else has open. If someone opens it during the lease, the process gets a signal:
    /// SIGURG is ignored, while the default would end it. A lease on overlayfs or FUSE does not see who has the underlying file open.
    /// </summary>
    public static bool IsOpenOnlyHere(SafeFileHandle file) =>
        Os.IsLinux && LinuxFiles.IsOnLocalDisk(file)
        && Fcntl(file, SetSignal, UrgentSignal) == 0 && Fcntl(file, SetLease, WriteLock) == 0 && Fcntl(file, SetLease, Unlock) == 0;

    /// <summary>Enables direct I/O. Returns false if the file system does not support it.</summary>
    public static bool TryBypassCache(SafeFileHandle file) =>
        Os.IsLinux && Direct != 0 && Fcntl(file, SetStatusFlags, Direct) == 0;

    /// <summary>Sets <c>O_APPEND</c> on Linux. <see cref="FileMode.Append"/> only starts at the end, and then keeps its own offset.</summary>
    public static void AppendAtomically(SafeFileHandle file)
    {
        if (Os.IsLinux)
        {
            _ = Fcntl(file, SetStatusFlags, Append);
        }
    }

    /// <summary>Disables direct I/O.</summary>
    public static void UseCache(SafeFileHandle file)
    {
        if (Fcntl(file, SetStatusFlags, 0) != 0)
        {
            throw Failure("fcntl", null);
        }
    }

    // Like fallocate, it never shortens the file.
    private static void Extend(SafeFileHandle file, long length)
    {
        if (RandomAccess.GetLength(file) < length)
        {
            RandomAccess.SetLength(file, length);
        }
    }

    private static void ThrowUnlessInterrupted(string call, string? path = null)
    {
        if (Marshal.GetLastPInvokeError() != Interrupted)
        {
            throw Failure(call, path);
        }
    }

    /// <summary>The error of the last system call.</summary>
    public static IOException Failure(string call, string? path)
    {
        var cause = new Win32Exception(Marshal.GetLastPInvokeError());
        return new IOException($"{call}{(path is null ? "" : " " + path)}: {cause.Message}", cause) { HResult = cause.NativeErrorCode };
    }

    [LibraryImport("libc", EntryPoint = "fdatasync", SetLastError = true)]
    private static partial int FdataSync(SafeFileHandle file);

    [LibraryImport("libc", EntryPoint = "fsync", SetLastError = true)]
    private static partial int Fsync(SafeFileHandle file);

    [LibraryImport("libc", EntryPoint = "fallocate", SetLastError = true)]
    private static partial int Fallocate(SafeFileHandle file, int mode, long offset, long length);

    [LibraryImport("libc", EntryPoint = "fcntl", SetLastError = true)]
    private static partial int Fcntl(SafeFileHandle file, int command, int argument);

    [LibraryImport("libc", EntryPoint = "posix_fadvise")]
    private static partial int Fadvise(SafeFileHandle file, long offset, long length, int advice);

    [LibraryImport("libc", EntryPoint = "sync_file_range")]
    private static partial int SyncFileRange(SafeFileHandle file, long offset, long length, int flags);

    [LibraryImport("libc", EntryPoint = "open", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    private static partial int Open(string path, int flags);

    [LibraryImport("libc", EntryPoint = "rename", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    private static partial int RenamePath(string from, string to);

    [LibraryImport("libc", EntryPoint = "_exit")]
    private static partial void Exit(int code);
}
