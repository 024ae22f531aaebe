using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace ActorEtcd.Persistence.Platform;

/// <summary>Linux calls that name a file relative to an open directory, and that identify files.</summary>
internal static partial class LinuxFiles
{
    private const int ReadWrite = 0x2;
    private const int CreateOrTruncate = 0x40 | 0x200;
    private const int CloseOnExec = 0x80000;
    private const int PathOnly = 0x200000;
    private const int EmptyPath = 0x1000;
    private const int WantInode = 0x100;
    private const int WantLinks = 0x4;
    private const int NoSuchFile = 2;
    private const int Interrupted = 4;
    private const int NotADirectory = 20;
    private const int StaleHandle = 116;
    private const uint Ext4 = 0xEF53;
    private const uint Xfs = 0x58465342;
    private const uint Btrfs = 0x9123683E;

    private static readonly SafeFileHandle WorkingDirectory = new(-100, ownsHandle: false);

    /// <summary>On a local disk, an open file keeps its inode. Null elsewhere, where a handle can go stale.</summary>
    private static readonly ConditionalWeakTable<SafeFileHandle, Identity?> Identities = [];

    private static bool LacksStatx { get; set; }

    public static SafeFileHandle OpenDirectory(string path) => Open(WorkingDirectory, path, 0, path);

    /// <summary>A handle that keeps the inode number from being reused, and does not interfere with locks.</summary>
    public static SafeFileHandle OpenIdentity(string path) => Open(WorkingDirectory, path, PathOnly, path);

    public static SafeFileHandle Open(SafeFileHandle directory, string path, bool creates) =>
        Open(directory, Path.GetFileName(path), ReadWrite | (creates ? CreateOrTruncate : 0), path);

    public static void Rename(SafeFileHandle fromDirectory, string from, SafeFileHandle toDirectory, string to)
    {
        if (RenameAt(fromDirectory, Path.GetFileName(from), toDirectory, Path.GetFileName(to)) != 0)
        {
            throw SystemCalls.Failure("rename", $"{from} {to}");
        }
    }

    public static void Delete(SafeFileHandle directory, string path)
    {
        if (UnlinkAt(directory, Path.GetFileName(path), 0) != 0 && Marshal.GetLastPInvokeError() != NoSuchFile)
        {
            throw SystemCalls.Failure("unlink", path);
        }
    }

    /// <summary>False when the path is known to lead elsewhere or nowhere. Other errors prove nothing.</summary>
    public static bool IsAt(SafeFileHandle file, string path)
    {
        if (Statx(WorkingDirectory, path, 0, WantInode, out var named) != 0 || IdentityOf(file) is not { } open)
        {
            return Marshal.GetLastPInvokeError() is not (NoSuchFile or NotADirectory or StaleHandle);
        }

        return (named.Device, named.Inode) == (open.Device, open.Inode);
    }

    public static bool ShareVolume(string path, string other) =>
        Statx(WorkingDirectory, path, 0, WantInode, out var first) == 0
        && Statx(WorkingDirectory, other, 0, WantInode, out var second) == 0
        && first.Device == second.Device;

    public static bool IsOnLocalDisk(SafeFileHandle file) => Fstatfs(file, out var volume) == 0 && volume.Type is Ext4 or Xfs or Btrfs;

    /// <summary>True if the file is known to have no name, and to be open nowhere else.</summary>
    public static bool IsLastReference(SafeFileHandle file) =>
        Os.IsLinux
        && Statx(file, string.Empty, EmptyPath, WantLinks, out var status) == 0
        && (status.Mask & WantLinks) != 0
        && status.Links == 0
        && SystemCalls.IsOpenOnlyHere(file);

    private static SafeFileHandle Open(SafeFileHandle directory, string name, int flags, string path)
    {
        int descriptor;
        while ((descriptor = OpenAt(directory, name, flags | CloseOnExec, OwnerOnly.FileBits)) < 0)
        {
            var failure = SystemCalls.Failure("open", path);
            if (failure.HResult != Interrupted)
            {
                throw failure.HResult == NoSuchFile ? new FileNotFoundException(failure.Message, path) : failure;
            }
        }

        return new SafeFileHandle(descriptor, ownsHandle: true);
    }

    private static int Statx(SafeFileHandle directory, string name, int flags, int mask, out Status status)
    {
        if (!LacksStatx)
        {
            try
            {
                return LibcStatx(directory, name, flags, mask, out status);
            }
            catch (EntryPointNotFoundException)
            {
                // glibc has it from 2.28 on.
                LacksStatx = true;
            }
        }

        var isX64 = RuntimeInformation.ProcessArchitecture == Architecture.X64;
        var result = StatAt(version: isX64 ? 1 : 0, directory, name, out var stat, flags);
        var links = isX64 ? stat.LinksOnX64 : stat.LinksOnArm64;
        status = new Status { Mask = WantInode | WantLinks, Links = links, Inode = stat.Inode, Device = stat.Device };
        return result;
    }

    [LibraryImport("libc", EntryPoint = "openat", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    private static partial int OpenAt(SafeFileHandle directory, string name, int flags, int mode);

    [LibraryImport("libc", EntryPoint = "renameat", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    private static partial int RenameAt(SafeFileHandle fromDirectory, string from, SafeFileHandle toDirectory, string to);

    [LibraryImport("libc", EntryPoint = "unlinkat", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    private static partial int UnlinkAt(SafeFileHandle directory, string name, int flags);

    [LibraryImport("libc", EntryPoint = "statx", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    private static partial int LibcStatx(SafeFileHandle directory, string name, int flags, int mask, out Status status);

    [LibraryImport("libc", EntryPoint = "__fxstatat", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    private static partial int StatAt(int version, SafeFileHandle directory, string name, out Stat status, int flags);

    [LibraryImport("libc", EntryPoint = "fstatfs")]
    private static partial int Fstatfs(SafeFileHandle file, out VolumeStatus status);

    private static Identity? IdentityOf(SafeFileHandle file)
    {
        var isKnown = Identities.TryGetValue(file, out var identity);
        if (identity is not null)
        {
            return identity;
        }

        if (Statx(file, string.Empty, EmptyPath, WantInode, out var status) != 0)
        {
            return null;
        }

        identity = new(status.Device, status.Inode);
        if (!isKnown)
        {
            Identities.AddOrUpdate(file, IsOnLocalDisk(file) ? identity : null);
        }

        return identity;
    }

    private sealed record Identity(ulong Device, ulong Inode);

    /// <summary><c>struct statfs</c>, with space for its largest layout.</summary>
    [StructLayout(LayoutKind.Explicit, Size = 256)]
    private struct VolumeStatus
    {
        [FieldOffset(0)]
        public uint Type;
    }

    /// <summary><c>struct stat</c>.</summary>
    [StructLayout(LayoutKind.Explicit, Size = 256)]
    private struct Stat
    {
        [FieldOffset(0)]
        public ulong Device;

        [FieldOffset(8)]
        public ulong Inode;

        [FieldOffset(16)]
        public uint LinksOnX64;

        [FieldOffset(20)]
        public uint LinksOnArm64;
    }

    /// <summary><c>struct statx</c>, whose layout is the same on every architecture.</summary>
    [StructLayout(LayoutKind.Explicit, Size = 256)]
    private struct Status
    {
        [FieldOffset(0)]
        public uint Mask;

        [FieldOffset(16)]
        public uint Links;

        [FieldOffset(32)]
        public ulong Inode;

        [FieldOffset(136)]
        public ulong Device;
    }
}
