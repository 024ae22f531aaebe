namespace ActorEtcd.Store;

/// <summary>
/// Builds segments from imported records, unchanged and in revision order, and flushes each as it fills. Compacted records may be
/// included; recovery skips them.
/// </summary>
internal sealed class StoreImport(ISegmentStorage storage, StoreSettings settings)
{
    private readonly List<Segment> _segments = [];
    private StoreManifest _manifest = StoreManifest.Empty;
    private Revision _last;
    private ulong _historyHash;

    /// <summary>Adds a record, which must be newer than the previous one.</summary>
    public void Add(StoreRecord record)
    {
        var revision = record.Revision;
        Invariant.Check(
            revision > _last && revision.Sub <= int.MaxValue && !record.Record.IsEmpty,
            $"invalid or out-of-order record {revision} of {record.Record.Length} bytes after {_last}");
        _last = revision;
        var length = RecordFrame.HeaderSize + record.Record.Length;
        var segment = SegmentFor(length);
        var frame = segment.Reserve(length);
        record.Record.Span.CopyTo(frame[RecordFrame.HeaderSize..]);
        var crc = RecordFrame.Complete(frame, revision.Main, (int)revision.Sub, record.IsTombstone);
        _historyHash = MvccStore.NextHistoryHash(_historyHash, crc);
        segment.Commit(length, revision.Main);
        segment.CountLive(length);
    }

    /// <summary>Makes everything durable; the manifest is that of a store at the revisions given.</summary>
    public StoreManifest Complete(long revision, long compactRevision)
    {
        Invariant.Check(revision >= _last.Main, $"the store's revision {revision} is below that of its last record, {_last.Main}");
        Flush();
        return _manifest with { Revision = revision, CompactRevision = compactRevision };
    }

    private Segment SegmentFor(int length)
    {
        if (_segments is [.., var active])
        {
            if (active.Remaining >= length)
            {
                return active;
            }

            active.Seal();
            Flush();
        }

        var next = storage.Create(Math.Max(settings.SegmentCapacity, Segment.HeaderSize + length));
        _segments.Add(next);
        return next;
    }

    private void Flush()
    {
        var infos = _segments.Select(static segment => SegmentInfos.Of(segment, 0));
        _manifest = storage.Flush(new StoreManifest(_last.Main, -1, _historyHash, [.. infos]));
    }
}
