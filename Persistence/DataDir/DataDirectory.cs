using ActorEtcd.Persistence.Files;
using ActorEtcd.Persistence.Journal;

namespace ActorEtcd.Persistence.DataDir;

/// <summary>
/// A member's data directory, locked as long as this object lives:
/// <code>
/// member/metadata.json   identity and high-water mark
/// member/members         the member list
/// member/lost-log        exists during log recovery
/// member/LOCK            held by the process that owns it
/// member/wal/            the write-ahead log (elsewhere with --wal-dir)
/// member/snap/           checkpoint manifests
/// member/segments/       records of the store
/// </code>
/// </summary>
internal sealed class DataDirectory : IDisposable
{
    public const string IncarnationsName = "incarnations";

    private readonly IDisposable _lock;

    /// <summary>Serializes writes of the metadata, which come from the WAL's, the checkpoint's and other threads.</summary>
    private readonly Lock _gate = new();

    /// <summary>The metadata as the file has it.</summary>
    private DataDirMetadata? _stored;
    private bool _isDisposed;

    private DataDirectory(IWalFileSystem files, string path, string? walPath)
    {
        Files = files;
        Path = path;
        WalPath = walPath ?? PathOf("wal");
        HighWaterMark = new HighWaterMarkWriter(this);
        files.CreateDirectory(MemberPath);
        _lock = files.Lock(MemberPath);
    }

    /// <summary>Every access to the directory goes through this.</summary>
    public IWalFileSystem Files { get; set; }

    /// <summary>For the journal and the snapshot store; see <see cref="WalServices.HighWaterMark"/>.</summary>
    public IHighWaterMark HighWaterMark { get; }

    public string Path { get; }

    public string MemberPath => System.IO.Path.Combine(Path, "member");

    public string WalPath { get; }

    public bool HasSeparateWal => WalPath != PathOf("wal");

    public string SnapPath => System.IO.Path.Combine(MemberPath, "snap");

    public string SegmentsPath => System.IO.Path.Combine(MemberPath, "segments");

    /// <summary>Null until <see cref="ReadMetadata"/> finds some or <see cref="Initialize"/> writes it.</summary>
    public DataDirMetadata? Metadata { get; private set; }

    /// <summary>Log recovery is pending, so the member must not vote.</summary>
    public bool HasLostLog => Metadata?.HasLostLog == true || LostLogFile.Exists(this);

    /// <summary>Locks the directory. Creates nothing but <c>member</c> and its lock file.</summary>
    /// <exception cref="DirectoryLockedException">Another process uses it.</exception>
    /// <exception cref="DataDirForeignException">It is etcd's.</exception>
    public static DataDirectory Lock(IWalFileSystem files, string path, string? walPath = null)
    {
        var full = DurableFiles.FullPath(path);
        return files.Exists(System.IO.Path.Combine(full, "member", "snap", "db")) && !HoldsOwnData(files, full)
            ? throw new DataDirForeignException(full, "it was created by etcd (member/snap/db) and must be converted first")
            : new DataDirectory(files, full, walPath is null ? null : DurableFiles.FullPath(walPath));
    }

    /// <summary>Whether any file in the data directory is ours. If so, it is not etcd's, even with a <c>member/snap/db</c>.</summary>
    public static bool HoldsOwnData(string path) => HoldsOwnData(DiskFileSystem.Instance, path);

    /// <inheritdoc cref="HoldsOwnData(string)"/>
    public static bool HoldsOwnData(IWalFileSystem files, string path)
    {
        string Entry(string name) => System.IO.Path.Combine(path, "member", name);
        return files.Exists(Entry(MetadataFile.FileName))
            || files.Exists(Entry(MembersFile.FileName))
            || files.ListIfExists(Entry("segments")).Any(DataFiles.IsSegment)
            || files.ListIfExists(Entry("snap")).Any(DataFiles.IsCheckpoint)
            || DataFiles.WalOwner(files, Entry("wal")) is not null;
    }

    /// <summary>The path of an entry of <c>member</c>.</summary>
    public string PathOf(string name) => System.IO.Path.Combine(MemberPath, name);

    /// <returns>Null if there is no metadata file.</returns>
    public DataDirMetadata? ReadMetadata()
    {
        lock (_gate)
        {
            _stored = MetadataFile.Read(Files, MemberPath);
            var isMarkVoid = _stored?.Mark is { } mark && Quarantine.IsFromFirstRelease(Files, MemberPath, mark.NextQuarantine);
            return Metadata = isMarkVoid ? _stored! with { Mark = null } : _stored;
        }
    }

    public void CreateDirectories()
    {
        Files.CreateDirectory(WalPath);
        Files.CreateDirectory(SnapPath);
        Files.CreateDirectory(SegmentsPath);
    }

    /// <summary>Assigns the directory to a member. Call it after writing the members file and before opening the WAL.</summary>
    public void Initialize(DataDirMetadata metadata)
    {
        CreateDirectories();
        lock (_gate)
        {
            Store(metadata.DirectoryId == 0 ? metadata with { DirectoryId = (ulong)Random.Shared.NextInt64(1, long.MaxValue) } : metadata);
        }
    }

    /// <summary>Durably changes the metadata. Does nothing once the directory is released.</summary>
    /// <exception cref="IOException">The write failed, or another program has replaced the file, perhaps with a restored directory's.</exception>
    public void UpdateMetadata(Func<DataDirMetadata, DataDirMetadata> change)
    {
        lock (_gate)
        {
            Invariant.Check(Metadata is not null, $"data directory {Path} has no metadata");
            if (_isDisposed || (change(Metadata) is var changed && changed == _stored))
            {
                return;
            }

            if (IsMetadataReplaced())
            {
                throw new IOException($"{PathOf(MetadataFile.FileName)} was deleted or replaced while the member was running");
            }

            Store(changed);
        }
    }

    /// <summary>Durably locks binaries below the feature level out of the directory.</summary>
    /// <exception cref="IOException">The level was not recorded.</exception>
    public void RaiseFeatureLevel(int level)
    {
        lock (_gate)
        {
            if (level <= Metadata?.FeatureLevel)
            {
                return;
            }

            if (_isDisposed)
            {
                throw new IOException($"data directory {Path} is closed");
            }

            UpdateMetadata(metadata => metadata with { FeatureLevel = level });
        }
    }

    /// <summary>Durably records that log recovery has begun. No file is moved.</summary>
    public void MarkLogLost(string reason)
    {
        LostLogFile.Write(this, reason);
        UpdateMetadata(static metadata => metadata with { HasLostLog = true });
    }

    /// <summary>Durably records that log recovery has finished.</summary>
    public void RecordLogRecovered()
    {
        UpdateMetadata(static metadata => metadata with { HasLostLog = false });
        LostLogFile.Delete(this);
    }

    public void Dispose()
    {
        lock (_gate)
        {
            if (!_isDisposed)
            {
                _isDisposed = true;
                _lock.Dispose();
            }
        }
    }

    private void Store(DataDirMetadata metadata)
    {
        // A write that fails may still have renamed the file, so until one succeeds its content is unknown.
        _stored = null;
        MetadataFile.Write(Files, MemberPath, metadata);
        Metadata = _stored = metadata;
    }

    private bool IsMetadataReplaced()
    {
        try
        {
            return _stored is not null && MetadataFile.Read(Files, MemberPath) != _stored;
        }
        catch (DataDirCorruptedException)
        {
            // Corrupt rather than replaced: rewriting it repairs it.
            return false;
        }
    }
}
