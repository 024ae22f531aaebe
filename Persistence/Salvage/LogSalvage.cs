using ActorEtcd.Log;
using ActorEtcd.Persistence.DataDir;
using ActorEtcd.Persistence.Serialization;
using ActorEtcd.Persistence.Snapshots;

namespace ActorEtcd.Persistence.Salvage;

/// <summary>Chooses the checkpoint from which the most of a dead member's log can be replayed.</summary>
internal static class LogSalvage
{
    /// <summary>
    /// The log and the segments overlap, so one can make up for the other: among the replays that get furthest, one whose
    /// segments are intact wins, even if it starts at entry 1.
    /// </summary>
    /// <param name="revisionMax">A later checkpoint is chosen only if there is no other.</param>
    public static LogReplay Best(
        SalvageSource source, SegmentSalvage segments, Action<string> warn, long revisionMax = long.MaxValue)
    {
        var metadata = source.ReadMetadata();
        var persistenceId = metadata is not null
            ? LogActor.PersistenceIdOf(new MemberId(metadata.MemberId))
            : source.ManifestFiles.Select(static file => Path.GetFileName(file).Split('@')[0]).FirstOrDefault();
        var wal = new WalSalvage(source, metadata, persistenceId, warn);
        List<LogReplay> replays = [LogReplay.From(null, 0, wal)];
        foreach (var path in source.ManifestFiles)
        {
            var name = Path.GetExtension(path) == SnapshotFile.Extension ? path : Path.ChangeExtension(path, null);
            if (SnapshotFile.TryParse(name, persistenceId!) is { } file && ReadManifest(path, metadata?.Mark, warn) is { } checkpoint)
            {
                replays.Add(LogReplay.From(checkpoint, file.Metadata.SequenceNr, wal));
            }
        }

        foreach (var (number, logEvent) in wal.Events)
        {
            if (logEvent is LogEvent.LogReset { Manifest: var manifest })
            {
                replays.Add(LogReplay.From(new LogSnapshot(manifest, manifest.Term, MemberId.None, manifest.Index), number, wal));
            }
        }

        return replays
            .OrderBy(replay => replay.Log.Manifest?.Store.Revision > revisionMax)
            .ThenByDescending(static replay => replay.Last)
            .ThenBy(replay => replay.Log.Manifest?.Store.AllSegments.Count(info => segments.DefectOf(info) is not null) ?? 0)
            .ThenBy(static replay => replay.Losses.Length)
            .ThenByDescending(static replay => replay.BaseIndex)
            .First();
    }

    private static LogSnapshot? ReadManifest(string path, HighWaterMark? mark, Action<string> warn)
    {
        try
        {
            var content = SalvageSource.Read(path);
            var (_, manifest, payload) = SnapshotCodec.Unwrap(path, content);
            if (Path.GetFileName(path) == mark?.Checkpoint && Crc32C.Compute(content) != mark.CheckpointCrc)
            {
                warn($"checkpoint {path} was replaced with another one");
                return null;
            }

            return (LogSnapshot)LogEventCodec.Decode(payload, manifest);
        }
        catch (SnapshotCorruptedException corrupt)
        {
            warn(corrupt.Message);
            return null;
        }
    }
}
