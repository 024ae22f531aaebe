using ActorEtcd.Persistence.Files;
using ActorEtcd.Persistence.Journal;

namespace ActorEtcd.Persistence.DataDir;

/// <summary>Keeps the <see cref="HighWaterMark"/> in the metadata file, where it cannot be deleted unnoticed.</summary>
internal sealed class HighWaterMarkWriter(DataDirectory data) : IHighWaterMark
{
    /// <summary>
    /// An empty file, which needs no free block. When the metadata cannot be rewritten, it cancels the reserved length
    /// and <see cref="HighWaterMark.IsKept"/>.
    /// </summary>
    public const string TruncatedName = "wal-truncated";

    /// <summary>The position that the WAL must reach.</summary>
    public static WalPosition WalOf(DataDirectory data, HighWaterMark mark) =>
        data.Files.Exists(data.PathOf(TruncatedName)) ? mark.Wal with { ReservedBytes = 0 } : mark.Wal;

    public bool Covers(string directory)
    {
        var full = DurableFiles.FullPath(directory);
        return full == data.WalPath || full == data.SnapPath;
    }

    public void WalReached(WalPosition position)
    {
        if (Update(mark => mark with { Wal = position, IsKept = true }))
        {
            data.Files.DeleteDurably(data.PathOf(TruncatedName));
        }
    }

    public void BeforeTruncate()
    {
        if (data.Metadata?.Mark is { Wal.ReservedBytes: > 0 } && !Update(static mark => mark with { Wal = mark.Wal with { ReservedBytes = 0 } }))
        {
            RecordTruncation();
        }
    }

    public void BeforeTrim(long firstKept)
    {
        // Each rotation moves the mark into the newest file, so only a full disk leaves it behind.
        if (data.Metadata?.Mark is { IsKept: true } mark && mark.Wal.Files <= firstKept)
        {
            RecordTruncation();
        }
    }

    public void CheckpointSaved(string path, ReadOnlySpan<byte> content)
    {
        var name = Path.GetFileName(path);
        if (DataFiles.IsCheckpoint(path))
        {
            var crc = Crc32C.Compute(content);
            Update(mark => string.CompareOrdinal(name, mark.Checkpoint) < 0 ? mark : mark with { Checkpoint = name, CheckpointCrc = crc });
        }
    }

    private void RecordTruncation() => UnlessFull(() =>
    {
        data.Files.Create(data.PathOf(TruncatedName)).Dispose();
        data.Files.FlushDirectory(data.MemberPath);
    });

    private bool Update(Func<HighWaterMark, HighWaterMark> change) => UnlessFull(() => data.UpdateMetadata(metadata => metadata with
    {
        Mark = change(metadata.Mark ?? HighWaterMark.Zero) with { NextQuarantine = Quarantine.FirstUnusedNumber(data) },
    }));

    private static bool UnlessFull(Action write)
    {
        try
        {
            write();
            return true;
        }
        catch (IOException full) when (DiskErrors.IsNoSpace(full))
        {
            // The previous mark is still a lower bound, and a full disk must not stop the member.
            return false;
        }
    }
}
