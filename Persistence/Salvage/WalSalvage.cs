using System.Text;
using ActorEtcd.Log;
using ActorEtcd.Persistence.DataDir;
using ActorEtcd.Persistence.Journal;
using ActorEtcd.Persistence.Serialization;

namespace ActorEtcd.Persistence.Salvage;

/// <summary>
/// Reads every intact event of a WAL, skipping corrupt regions. A skipped event shows as a gap in the sequence numbers, and
/// <see cref="LogReplay"/> decides whether it matters.
/// </summary>
internal sealed class WalSalvage
{
    private readonly DataDirMetadata? _metadata;
    private readonly Action<string> _warn;
    private string? _persistenceId;

    /// <param name="source">The files.</param>
    /// <param name="metadata">The member's metadata, if it is readable.</param>
    /// <param name="persistenceId">Whose events to read; null for the owner of the first event.</param>
    /// <param name="warn">Receives each defect.</param>
    public WalSalvage(SalvageSource source, DataDirMetadata? metadata, string? persistenceId, Action<string> warn)
    {
        (_metadata, _persistenceId, _warn) = (metadata, persistenceId, warn);
        string[] files = [.. source.WalFiles];
        var newestCheckpoint = source.ManifestFiles.Max(StringComparer.Ordinal);
        var isTruncated = File.Exists(Path.Combine(source.Member, HighWaterMarkWriter.TruncatedName));
        var foreign = !isTruncated && metadata?.Mark?.IsSkippedBy(files, newestCheckpoint) == true
            ? [.. files]
            : WalLineage.FindForeign(files, metadata?.Mark?.Wal ?? default);
        foreach (var file in files)
        {
            if (foreign.Contains(file))
            {
                Defect($"{file} is not the log that this member wrote (if its WAL is elsewhere, pass that as --source-wal-dir)");
            }
            else
            {
                ReadFile(file, isLast: file == files[^1]);
            }
        }

        if (!HasOwnRecords)
        {
            TailDefect ??=
                $"{source.Wal} holds no WAL of this member (if it ran with --wal-dir, pass --source-wal-dir)";
        }
    }

    public List<(long SequenceNr, LogEvent Event)> Events { get; } = [];

    /// <summary>The newest event that is known to have been written, readable or not.</summary>
    public long LastSequenceNr { get; private set; }

    /// <summary>Why events may be missing after <see cref="LastSequenceNr"/>; null if the WAL ends cleanly.</summary>
    public string? TailDefect { get; private set; }

    /// <summary>Whether the last record looks like a torn write, as damage to an acknowledged one can too.</summary>
    public bool LooksTorn { get; private set; }

    private bool HasOwnRecords => LastSequenceNr > 0;

    private void ReadFile(string path, bool isLast)
    {
        ReadOnlySpan<byte> bytes = SalvageSource.Read(path, out var endOfUnreadable);
        if (IsForeign(path, bytes))
        {
            return;
        }

        var written = bytes.LastIndexOfAnyExcept((byte)0) + 1;
        var isSkipping = false;
        uint? batch = null;
        var crc = WalSegmentHeader.TryRead(bytes)?.PreviousCrc;
        var recordsMax = 0L;
        var endOfRecords = 0;
        for (var offset = WalSegmentHeader.Size; offset < written; recordsMax++)
        {
            var rest = bytes[offset..];
            if (WalFrame.IsIntact(rest, out var size))
            {
                if (!isSkipping && crc is { } previous && WalFrame.Previous(rest) != previous)
                {
                    Defect($"{path} continues with records of another log at offset {offset}");
                    return;
                }

                Visit(new WalRecord(WalFrame.Type(rest), WalFrame.Payload(rest), 0, path, offset));
                (batch, crc, isSkipping) = (WalFrame.Batch(rest), WalFrame.Crc(rest), false);
                offset += size;
                endOfRecords = offset;
                continue;
            }

            if (!isSkipping)
            {
                // Zeros show a torn write only in a file that was read whole.
                var hasFullLength = _metadata is not null && bytes.Length >= ReservedBytesOf(path);
                var mayBeTorn = isLast && endOfUnreadable <= offset && hasFullLength;
                if (mayBeTorn && batch is { } last && WalTail.Judge(rest, offset, last).IsTorn)
                {
                    _warn($"{path} ends in a torn write at offset {offset}");
                    LooksTorn = true;
                    break;
                }

                Defect($"{path} is corrupt at offset {offset}");
            }

            isSkipping = true;
            offset += WalFrame.Alignment;
        }

        // The newest file is preallocated, and is cut to its length only when a successor follows.
        if (isLast && (written < WalSegmentHeader.Size / 2 || bytes.Length - written < WalFrame.MinimumSize))
        {
            Defect($"{path} is truncated, or the WAL files after it are missing");
        }
        else if (isLast && _metadata?.Mark?.Wal is { } mark && WalSegment.TryParse(path, out var file)
            && (file.Sequence + 1 < mark.Files || file.FirstRecord + recordsMax < mark.Records))
        {
            Defect($"{path} ends before the position recorded in {MetadataFile.FileName}");
        }

        if (endOfUnreadable > endOfRecords)
        {
            Defect($"{path} has sectors after offset {endOfRecords} that cannot be read");
        }
    }

    private long ReservedBytesOf(string path) => _metadata?.Mark?.Wal is { } mark
        && WalSegment.TryParse(path, out var file) && file.Sequence + 1 == mark.Files
            ? mark.ReservedBytes
            : 0;

    private bool IsForeign(string path, ReadOnlySpan<byte> bytes)
    {
        try
        {
            if (_metadata is not null && WalSegment.TryParse(path, out var segment))
            {
                var owner = new WalOptions { Directory = path, ClusterId = _metadata.ClusterId, MemberId = _metadata.MemberId };
                _ = WalSegmentHeader.Read(bytes, segment, owner);
            }

            return false;
        }
        catch (Exception wrong) when (wrong is WalForeignException or WalCorruptedException)
        {
            Defect(wrong.Message);
            return wrong is WalForeignException;
        }
    }

    private void Visit(in WalRecord record)
    {
        if (record.Type == WalRecordTypes.Deletion)
        {
            // The journal goes on writing events while it prepares a deletion. Its number is therefore only a lower
            // bound, and cannot show that a corrupt region before it held no later event.
            var deletion = WalEventCodec.ReadDeletion(record);
            if (Accept(deletion.PersistenceId, isInOrder: true, record.File))
            {
                LastSequenceNr = Math.Max(LastSequenceNr, deletion.Highest);
            }
        }
        else if (record.Type == WalRecordTypes.Events)
        {
            var events = new WalEventReader(record);
            while (events.Read(out var read))
            {
                if (Accept(Encoding.UTF8.GetString(read.PersistenceId), read.SequenceNr > LastSequenceNr, record.File))
                {
                    (LastSequenceNr, TailDefect) = (read.SequenceNr, null);
                    var manifest = Encoding.UTF8.GetString(read.SerializerManifest);
                    Events.Add((read.SequenceNr, (LogEvent)LogEventCodec.Decode(read.Payload.ToArray(), manifest)));
                }
            }
        }
    }

    private bool Accept(string persistenceId, bool isInOrder, string file)
    {
        _persistenceId ??= persistenceId;
        var continuesWal = persistenceId == _persistenceId && isInOrder;
        if (!continuesWal && HasOwnRecords)
        {
            TailDefect ??= $"{file} does not continue this member's WAL";
        }

        return continuesWal;
    }

    private void Defect(string text)
    {
        TailDefect = text;
        _warn(text);
    }
}
