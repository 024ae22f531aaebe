using ActorEtcd.Persistence.Files;
using ActorEtcd.Persistence.Journal;

namespace ActorEtcd.Persistence.DataDir;

/// <summary>Keeps the <see cref="HighWaterMark"/> in the metadata file, where it cannot be deleted unnoticed.</summary>
internal sealed class HighWaterMarkWriter(DataDirectory data) : IHighWaterMark
{
    /// <summary>An empty file, which needs no free block. It cancels the reserved length when the metadata cannot be rewritten.</summary>
    private const string TruncatedName = "wal-truncated";

    /// <summary>The last position, which a full disk may keep out of the mark. Under the metadata's lock.</summary>
    private WalPosition _reached;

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
        if (Update(mark => mark with { Wal = _reached = position }))
        {
            data.Files.DeleteDurably(data.PathOf(TruncatedName));
        }
    }

    public void BeforeTruncate()
    {
        if (data.Metadata?.Mark is { Wal.ReservedBytes: > 0 } && !Update(static mark => mark with { Wal = mark.Wal with { ReservedBytes = 0 } }))
        {
            UnlessFull(() =>
            {
                data.Files.Create(data.PathOf(TruncatedName)).Dispose();
                data.Files.FlushDirectory(data.MemberPath);
            });
        }
    }

    public void CheckpointSaved(string path, ReadOnlySpan<byte> content)
    {
        var name = Path.GetFileName(path);
        if (DataFiles.IsCheckpoint(path))
        {
            var crc = Crc32C.Compute(content);
            Update(mark => string.CompareOrdinal(name, mark.Checkpoint) < 0 ? mark : mark with
            {
                Wal = IsBehind(mark.Wal) ? _reached with { ReservedBytes = 0 } : mark.Wal,
                Checkpoint = name,
                CheckpointCrc = crc,
            });
        }
    }

    private bool IsBehind(WalPosition marked) => marked.Files < _reached.Files || marked.Records < _reached.Records;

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
