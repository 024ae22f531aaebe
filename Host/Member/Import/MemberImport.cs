using ActorEtcd.Alarms;
using ActorEtcd.Apply;
using ActorEtcd.Log;
using ActorEtcd.Members;
using ActorEtcd.Messages;
using ActorEtcd.Persistence.DataDir;
using ActorEtcd.Persistence.EtcdData;
using ActorEtcd.Persistence.Files;
using ActorEtcd.Persistence.Import;
using ActorEtcd.Persistence.Segments;

namespace ActorEtcd.Host.Member.Import;

/// <summary>Writes a data directory from a <see cref="MemberSeed"/>, inside an <see cref="ImportTransaction"/>.</summary>
internal static class MemberImport
{
    /// <summary>From here on the needed heap is reported, because the member may have less than this process.</summary>
    private const long NotableHeapBytes = 256L << 20;

    /// <summary>Creates a member in directories that hold none, or only an interrupted restore.</summary>
    /// <exception cref="EtcdDataException">They hold a member's data.</exception>
    public static ImportResult Create(ImportPaths paths, Func<StateImport, MemberSeed> build, Action<string> progress, Action? beforeStep = null)
    {
        // Before the lock, so that a refusal writes nothing; under it, because another restore may have finished meanwhile.
        CheckFree(paths);
        using var transaction = new ImportTransaction(paths, beforeStep);
        CheckFree(paths);
        transaction.RollBack();
        try
        {
            var result = transaction.Run(paths.RestoreMarker, () => Write(transaction, build, progress, replacesEtcd: false));
            transaction.Finish();
            return result;
        }
        catch (IOException) when (paths.IsCommitted)
        {
            transaction.Uncommit(paths.RestoreMarker);
            throw;
        }
    }

    /// <summary>Refuses a target that is also the source, where the usual advice to move the old files away would take the source away.</summary>
    /// <param name="walFlag">The flag that names the source's WAL directory.</param>
    public static void CheckIsNotSource(ImportPaths target, string sourceMember, string sourceWal, string walFlag)
    {
        if (target.Member == sourceMember)
        {
            throw new EtcdDataException(
                $"data-dir \"{target.Data}\" is the source; choose another --data-dir, or rename the source and pass its new name");
        }

        if (target.Wal == sourceWal && target.WalFiles.Any())
        {
            throw new EtcdDataException(
                $"wal-dir \"{target.Wal}\" holds the source's WAL; choose another --wal-dir, or move that WAL to a new directory and pass it as {walFlag}");
        }
    }

    public static ImportResult Write(ImportTransaction transaction, Func<StateImport, MemberSeed> build, Action<string> progress, bool replacesEtcd)
    {
        var paths = transaction.Paths;
        var storage = new FileSegmentStorage(paths.Segments);
        var seed = Build(build, new StateImport(storage, progress), progress);
        var manifest = Checkpoint(seed, storage);
        var clusterId = seed.Members.ClusterId;
        var log = new SeedLog(clusterId, seed.Self, new LogSnapshot(manifest, seed.CurrentTerm, seed.Vote, seed.Index), seed.Uncommitted);
        if (replacesEtcd)
        {
            transaction.QuarantineEtcdFiles();
        }

        transaction.Step(() => DurableFiles.Replace(Path.Combine(paths.Wal, SeedLog.WalName), log.Wal.Span));
        transaction.Step(() => DurableFiles.Replace(Path.Combine(paths.Snap, log.ManifestName), log.Manifest.Span));
        transaction.Step(() => DurableFiles.Replace(
            Path.Combine(paths.Member, MembersFile.FileName), new MembersFile(HasJoined: true, seed.Members, seed.Members).Encode()));
        var metadata = new DataDirMetadata(clusterId, seed.Self.Value, seed.Name)
        {
            DirectoryId = (ulong)Random.Shared.NextInt64(1, long.MaxValue),
            Mark = log.Mark,
            FeatureLevel = FeatureLevelOf(seed.Applier),
        };
        transaction.Step(() => MetadataFile.Write(DiskFileSystem.Instance, paths.Member, metadata));
        var keys = seed.Applier.Store.View.KeyCount;
        return new ImportResult(paths.Data, clusterId, seed.Self, seed.Name, manifest.Store.Revision, manifest.Store.CompactRevision, keys, seed.Index);
    }

    private static int FeatureLevelOf(Applier state) => state switch
    {
        { Auth.Declarations.IsEmpty: false } => DeclareUsersRequest.Level,
        { Store.Quotas.IsEmpty: false } => QuotaRequest.Level,
        _ => FeatureTable.BaseLevel,
    };

    // A state beyond the memory quota is not refused: the member extends its quota, and may get more memory.
    private static MemberSeed Build(Func<StateImport, MemberSeed> build, StateImport import, Action<string> progress)
    {
        try
        {
            var seed = build(import);
            var state = seed.Applier;
            var used = SpaceUse.MemoryBytes(state.Store.View, state.Leases.Use, state.Auth, state.V2.State);
            var heap = used * 100 / import.Settings.MemoryQuotaPercent;
            if (heap >= Math.Min(NotableHeapBytes, HeapLimit.Bytes))
            {
                progress($"to hold this data in its memory quota, each member needs a heap limit above {heap >> 20} MiB, "
                    + $"or a container above {(heap / 3 * 4) >> 20} MiB; "
                    + $"the heap limit here is {HeapLimit.Bytes >> 20} MiB");
            }

            return seed;
        }
        catch (OutOfMemoryException)
        {
            throw new EtcdDataException(MemoryCost.OutOfMemory);
        }
    }

    private static CheckpointManifest Checkpoint(MemberSeed seed, FileSegmentStorage storage)
    {
        var revision = seed.Applier.Store.Bump(seed.RevisionBump);
        seed.Applier.V2.Bump(seed.IsV2Bumped ? 0 : seed.RevisionBump, revision);
        var store = storage.Flush(seed.Applier.Store.Capture());
        storage.Retain(store);
        if (seed.RestartsLeases)
        {
            seed.Applier.Leases.Restart();
        }

        var state = seed.Applier.CaptureState() with { Members = seed.Members, Versions = ClusterVersions.Unknown };
        var manifest = new CheckpointManifest(seed.Index, seed.Term, seed.Configuration, store, Bytes.Empty);
        return StateSegments.Write(manifest, state, storage, new ApplySettings(SnapshotCount: 1));
    }

    /// <exception cref="EtcdDataException">The directories hold a member's data.</exception>
    public static void CheckFree(ImportPaths paths)
    {
        DanglingLinkException.ThrowIfAny(paths.Snap, paths.Segments, paths.Wal);
        var isRetry = File.Exists(paths.RestoreMarker) && !paths.IsCommitted && !File.Exists(paths.Database);
        if ((File.Exists(paths.Data) ? paths.Data : isRetry ? null : DataIn(paths.Member).FirstOrDefault()) is { } found)
        {
            throw new EtcdDataException(
                $"data-dir \"{paths.Data}\" not empty or could not be read: found {found}; move the old data away or choose another --data-dir");
        }

        if (File.Exists(paths.Wal)
            || (File.Exists(paths.WalMarker) ? paths.EtcdWalFiles : paths.WalFiles).Any()
            || Directory.Exists(ImportTransaction.BackupIn(paths.Wal)))
        {
            throw new EtcdDataException($"wal-dir \"{paths.Wal}\" exists and is not empty; move the old WAL away or choose another --wal-dir");
        }
    }

    // Any directory may be the root of a fresh volume.
    private static IEnumerable<string> DataIn(string directory) => !Directory.Exists(directory)
        ? []
        : Directory.EnumerateFileSystemEntries(directory)
            .Where(static entry => Path.GetFileName(entry) is not ("lost+found" or DirectoryLock.FileName or ['.', ..]))
            .Where(static entry => Path.GetExtension(entry) != DurableFiles.TemporaryExtension)
            .SelectMany(static entry => Directory.Exists(entry) ? DataIn(entry) : [entry]);
}
