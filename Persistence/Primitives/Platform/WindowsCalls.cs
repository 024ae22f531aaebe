using System.ComponentModel;
using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace ActorEtcd.Persistence.Platform;

/// <summary>Windows calls that .NET does not offer.</summary>
internal static partial class WindowsCalls
{
    private const string Kernel = "kernel32.dll";
    private const int ReplaceExisting = 0x1;
    private const int WriteThrough = 0x8;
    private const int GenericWrite = 0x40000000;
    private const int ShareAll = 0x7;
    private const int OpenExisting = 3;
    private const int BackupSemantics = 0x02000000;
    private const nint CurrentProcess = -1;

    private const int InvalidFunction = 1;
    private const int FileNotFound = 2;
    private const int AccessDenied = 5;
    private const int InvalidHandle = 6;
    private const int NotSupported = 50;
    private const int InvalidParameter = 87;

    /// <summary>Unlike <c>File.Move</c>, it never falls back to a copy that is not fsynced.</summary>
    public static void Rename(string from, string to)
    {
        if (!MoveFile(Extended(from), Extended(to), ReplaceExisting | WriteThrough))
        {
            throw Failure("rename", $"{from} {to}", Marshal.GetLastPInvokeError());
        }
    }

    /// <summary>Does nothing on a file system that cannot flush directories, or without write access to the directory.</summary>
    public static void FlushDirectory(string directory)
    {
        using var handle = CreateFile(Extended(directory), GenericWrite, ShareAll, 0, OpenExisting, BackupSemantics, 0);
        var error = handle.IsInvalid || !FlushFileBuffers(handle) ? Marshal.GetLastPInvokeError() : 0;
        if (error is not (0 or InvalidFunction or AccessDenied or InvalidHandle or NotSupported or InvalidParameter))
        {
            throw Failure("fsync", directory, error);
        }
    }

    /// <summary>Unlocking pages that are not locked removes them from the working set.</summary>
    public static void ReleasePages(nint address, nint length) => _ = VirtualUnlock(address, length);

    public static void ExitNow(int code) => _ = TerminateProcess(CurrentProcess, code);

    /// <summary>The form of a path that may be longer than 260 characters.</summary>
    private static string Extended(string path) => Path.GetFullPath(path) switch
    {
        ['\\', '\\', '?' or '.', '\\', ..] device => device,
        ['\\', '\\', .. var share] => @"\\?\UNC\" + share,
        var local => @"\\?\" + local,
    };

    private static IOException Failure(string call, string path, int error)
    {
        var cause = new Win32Exception(error);
        var message = $"{call} {path}: {cause.Message}";
        return error == FileNotFound
            ? new FileNotFoundException(message, cause)
            : new IOException(message, cause) { HResult = unchecked((int)0x80070000) | error };
    }

    [LibraryImport(Kernel, EntryPoint = "MoveFileExW", SetLastError = true, StringMarshalling = StringMarshalling.Utf16)]
    [return: MarshalAs(UnmanagedType.Bool)]
    private static partial bool MoveFile(string from, string to, int flags);

    [LibraryImport(Kernel, EntryPoint = "CreateFileW", SetLastError = true, StringMarshalling = StringMarshalling.Utf16)]
    private static partial SafeFileHandle CreateFile(string path, int access, int share, nint security, int disposition, int flags, nint template);

    [LibraryImport(Kernel, SetLastError = true)]
    [return: MarshalAs(UnmanagedType.Bool)]
    private static partial bool FlushFileBuffers(SafeFileHandle file);

    [LibraryImport(Kernel)]
    private static partial int VirtualUnlock(nint address, nint length);

    [LibraryImport(Kernel)]
    private static partial int TerminateProcess(nint process, int code);
}
