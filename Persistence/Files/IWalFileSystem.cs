namespace ActorEtcd.Persistence.Files;

/// <summary>The file system under a member's data directory. Specs and the simulator substitute their own.</summary>
internal interface IWalFileSystem
{
    void CreateDirectory(string directory);

    /// <summary>Whether a file or a directory has this path.</summary>
    bool Exists(string path);

    /// <summary>The full paths of the files directly in the directory, in no particular order.</summary>
    IReadOnlyList<string> List(string directory);

    /// <summary>Creates the file; one that exists is replaced by an empty one.</summary>
    IWalFile Create(string path);

    IWalFile Open(string path);

    /// <summary>Renames the file atomically, replacing any existing target.</summary>
    void Rename(string from, string to);

    void Delete(string path);

    /// <summary>Deletes a large file and fsyncs its directory. While the volume has plenty of space, the file's may be freed a moment later.</summary>
    void DeleteLarge(string path)
    {
        Delete(path);
        FlushDirectory(Path.GetDirectoryName(path)!);
    }

    /// <summary>Returns when created, renamed and deleted entries of the directory are on the device.</summary>
    void FlushDirectory(string directory);

    /// <summary>Locks the directory against every other owner, in this process and in others.</summary>
    IDisposable Lock(string directory);

    /// <summary>The same files, reached through open directory handles.</summary>
    IWalFileSystem Through(PinnedDirectories directories) => this;
}
