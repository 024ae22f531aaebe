using ActorEtcd.Persistence.Files;
using ActorEtcd.Persistence.Journal;
using ActorEtcd.Persistence.Segments;
using ActorEtcd.Persistence.Snapshots;

namespace ActorEtcd.Persistence.DataDir;

/// <summary>
/// Recognizes a member's data files by name. Start-up neither reads, moves nor deletes any other file, except <see cref="EtcdRepairs"/>.
/// </summary>
internal static class DataFiles
{
    public static bool IsWal(string path) => WalSegment.TryParse(path, out _);

    public static bool IsCheckpoint(string path) =>
        Path.GetFileName(path).Split('@') is [var id, _]
        && id.StartsWith("raft-", StringComparison.Ordinal)
        && SnapshotFile.TryParse(path, id) is not null;

    public static bool IsSegment(string path) => FileSegmentStorage.IdOf(path) > 0;

    public static string[] Wal(DataDirectory data) => [.. data.Files.ListIfExists(data.WalPath).Where(IsWal)];

    public static string[] Checkpoints(DataDirectory data) => [.. data.Files.ListIfExists(data.SnapPath).Where(IsCheckpoint)];

    public static string[] Segments(DataDirectory data) => [.. data.Files.ListIfExists(data.SegmentsPath).Where(IsSegment)];

    public static bool Any(DataDirectory data) => Wal(data).Length + Checkpoints(data).Length + Segments(data).Length > 0;

    /// <summary>The cluster and member named by the first WAL file whose header is intact.</summary>
    public static (ulong ClusterId, ulong MemberId)? WalOwner(IWalFileSystem files, string walPath)
    {
        Span<byte> bytes = stackalloc byte[WalSegmentHeader.Size];
        foreach (var path in files.ListIfExists(walPath).Where(IsWal))
        {
            using var file = files.Open(path);
            if (WalSegmentHeader.TryRead(bytes[..file.Read(bytes, 0)]) is { } header)
            {
                return (header.ClusterId, header.MemberId);
            }
        }

        return null;
    }
}
