using System.Buffers;
using System.Buffers.Binary;
using ActorEtcd.Backup;

namespace ActorEtcd.Host.Backup.Format;

/// <summary>
/// Consecutive entries of a run: the UTC ticks of the entry before them (8 bytes), the feature level in use (4), whether the run's
/// base was complete (1), and <see cref="BackupRecord"/>s.
/// </summary>
/// <param name="Entries">Not empty. Their times never decrease, whatever the member's clock did.</param>
internal sealed record LogObject(int FeatureLevel, bool FollowsBase, IReadOnlyList<BackupEntry> Entries)
{
    public const int HeaderSize = 13;
    private const int LevelOffset = 8;
    private const int FollowsBaseOffset = 12;

    public static void WriteHeader(IBufferWriter<byte> output, DateTimeOffset floor, int featureLevel, bool followsBase)
    {
        var header = output.GetSpan(HeaderSize);
        BinaryPrimitives.WriteInt64LittleEndian(header, floor.UtcTicks);
        BinaryPrimitives.WriteInt32LittleEndian(header[LevelOffset..], featureLevel);
        header[FollowsBaseOffset] = followsBase ? (byte)1 : (byte)0;
        output.Advance(HeaderSize);
    }

    /// <exception cref="BackupBrokenException">The content is not that of the name.</exception>
    public static LogObject Decode(LogFile file, byte[] content)
    {
        if (content.Length <= HeaderSize || BinaryPrimitives.ReadUInt64LittleEndian(content) > (ulong)DateTimeOffset.MaxValue.UtcTicks)
        {
            throw Invalid(file);
        }

        var time = new DateTimeOffset(BinaryPrimitives.ReadInt64LittleEndian(content), TimeSpan.Zero);
        var entries = new List<BackupEntry>((int)Math.Clamp(file.Last - file.First + 1, 0, content.Length / BackupRecord.HeaderSize));
        for (ReadOnlyMemory<byte> rest = content.AsMemory(HeaderSize); !rest.IsEmpty; rest = rest[BackupRecord.LengthOf(rest.Span)..])
        {
            var point = BackupRecord.IsWellFormed(rest.Span) ? BackupRecord.PointOf(rest.Span, file.First + entries.Count).NotBefore(time) : throw Invalid(file);
            entries.Add(new BackupEntry(BackupRecord.EntryOf(rest, point.Position), point)
            {
                IsWrite = BackupRecord.IsWrite(rest.Span),
                Earliest = BackupRecord.EarliestOf(rest.Span),
            });
            time = point.Time;
        }

        return entries[^1].Point.Index == file.Last
            ? new LogObject(BinaryPrimitives.ReadInt32LittleEndian(content.AsSpan(LevelOffset)), content[FollowsBaseOffset] != 0, entries)
            : throw Invalid(file);
    }

    private static BackupBrokenException Invalid(LogFile file) => new(BackupProblem.Corrupt(file.Name, "it does not hold the entries of its name"));
}

/// <summary>The name of a log object, with the indexes of its first and last entry.</summary>
internal readonly record struct LogFile(string Name, long First, long Last, long StoredBytes, bool IsCold = false);
