using ActorEtcd.Persistence.Bbolt;
using ActorEtcd.Persistence.DataDir;
using ActorEtcd.Persistence.Files;

namespace ActorEtcd.Specs.Persistence.Support;

/// <summary>Opens and writes a member's files without a member.</summary>
internal static class StoredFiles
{
    /// <summary>Locks the directory, reads its metadata and creates what is missing.</summary>
    public static DataDirectory OpenDirectory(string path, string? walPath = null)
    {
        var directory = DataDirectory.Lock(DiskFileSystem.Instance, path, walPath);
        try
        {
            directory.ReadMetadata();
            directory.CreateDirectories();
            return directory;
        }
        catch
        {
            directory.Dispose();
            throw;
        }
    }

    public static void WriteTo(this BboltWriter writer, Stream target)
    {
        foreach (var block in writer.Blocks())
        {
            target.Write(block.Span);
        }
    }
}
