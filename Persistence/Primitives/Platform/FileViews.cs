using System.Collections.Concurrent;
using System.IO.MemoryMappedFiles;
using Microsoft.Win32.SafeHandles;

namespace ActorEtcd.Persistence.Platform;

/// <summary>Read-only file mappings on any platform, identified by their address.</summary>
internal static class FileViews
{
    // Also keeps the views from their finalizers, which would unmap them while spans are in use.
    private static readonly ConcurrentDictionary<nint, (MemoryMappedViewAccessor View, string Directory)> Views = new();

    /// <summary>Maps the beginning of a file. The mapping outlives the handle.</summary>
    /// <param name="directory">The file's directory, which is purged of deleted files when the mapping ends.</param>
    public static nint Map(SafeFileHandle file, int length, string directory)
    {
        if (RandomAccess.GetLength(file) < length)
        {
            throw new EndOfStreamException($"the file is shorter than {length} bytes");
        }

        using var mapping = MemoryMappedFile.CreateFromFile(
            file, mapName: null, capacity: 0, MemoryMappedFileAccess.Read, HandleInheritability.None, leaveOpen: true);
        var view = mapping.CreateViewAccessor(0, length, MemoryMappedFileAccess.Read);
        var address = view.SafeMemoryMappedViewHandle.DangerousGetHandle();
        Views[address] = (view, directory);
        return address;
    }

    /// <summary>False if the address is not that of a view.</summary>
    public static bool TryUnmap(nint address)
    {
        if (!Views.TryRemove(address, out var mapped))
        {
            return false;
        }

        mapped.View.Dispose();
        PortableFiles.Purge(mapped.Directory);
        return true;
    }

    /// <summary>Releases the pages of a view; they are read again on demand.</summary>
    public static void ReleasePages(nint address, nint length)
    {
        if (OperatingSystem.IsWindows())
        {
            WindowsCalls.ReleasePages(address, length);
        }
        else
        {
            // MADV_DONTNEED has the same number on macOS.
            MemoryMap.ReleasePages(address, length);
        }
    }
}
