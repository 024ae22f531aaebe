using ActorEtcd.Log;
using ActorEtcd.Store;
using ActorEtcd.Wire;

namespace ActorEtcd.Apply;

/// <summary>
/// Stores the replicated state of a checkpoint. A small state goes into the manifest. The leases and v2 keys of a large one go into
/// segments, which are fsynced, transferred and verified like the store's, so only memory limits their size. These segments belong to
/// one checkpoint and are deleted when the next is durable.
/// </summary>
internal static class StateSegments
{
    /// <summary>
    /// The target record size; a single v2 node may be larger. It keeps the parts off the large object heap, which a
    /// nearly full heap can fail to extend.
    /// </summary>
    private const int PartBytesMax = 32 * 1024;

    /// <summary>Returns the manifest with the state inline, or with references to durable state segments.</summary>
    /// <exception cref="SegmentWriteException">The disk is full; partial segments have been removed.</exception>
    public static CheckpointManifest Write(
        CheckpointManifest manifest, ReplicatedState state, ISegmentStorage storage, ApplySettings settings)
    {
        if (ReplicatedStateCodec.EstimatePartBytes(state) <= settings.StateInlineBytesMax)
        {
            return manifest with { State = ReplicatedStateCodec.Encode(state) };
        }

        var written = new List<SegmentInfo>();
        try
        {
            var parts = new List<byte[]>();
            long bytes = 0;
            foreach (var part in ReplicatedStateCodec.Parts(state, Math.Min(PartBytesMax, settings.StateSegmentBytes)))
            {
                if (bytes > 0 && bytes + part.Length > settings.StateSegmentBytes)
                {
                    written.Add(Flush(parts, manifest.Index, storage));
                    parts.Clear();
                    bytes = 0;
                }

                parts.Add(part);
                bytes += part.Length;
            }

            written.Add(Flush(parts, manifest.Index, storage));
        }
        catch (SegmentWriteException)
        {
            Discard(written, storage);
            throw;
        }

        return manifest with
        {
            State = ReplicatedStateCodec.EncodeHead(state),
            Store = manifest.Store with { StateSegments = [.. written] },
        };
    }

    /// <summary>The state that the manifest names.</summary>
    /// <exception cref="MalformedMessageException">The state cannot be decoded.</exception>
    /// <exception cref="SegmentCorruptedException">A segment is corrupt.</exception>
    public static ReplicatedState Read(CheckpointManifest manifest, ISegmentStorage storage)
    {
        var segments = manifest.Store.StateSegments.Select(info => Open(info, storage)).ToArray();
        var state = ReplicatedStateCodec.Decode(manifest.State.Memory, segments.SelectMany(Parts));
        foreach (var segment in segments)
        {
            segment.ReleasePages();
        }

        return state;
    }

    /// <summary>Deletes segments that no manifest refers to.</summary>
    public static void Discard(IEnumerable<SegmentInfo> segments, ISegmentStorage storage)
    {
        foreach (var info in segments)
        {
            if (storage.TryGet(info.Id, out var segment))
            {
                storage.Discard(segment);
            }
        }
    }

    /// <summary>Marks segments for deletion once a manifest without them is durable.</summary>
    public static void Drop(IEnumerable<SegmentInfo> segments, ISegmentStorage storage)
    {
        foreach (var info in segments)
        {
            if (storage.TryGet(info.Id, out var segment))
            {
                storage.Drop(segment);
            }
        }
    }

    private static SegmentInfo Flush(List<byte[]> parts, long index, ISegmentStorage storage)
    {
        var segment = storage.Create(Segment.HeaderSize + parts.Sum(static part => RecordFrame.HeaderSize + part.Length));

        // Negative, so that it cannot collide with a revision, and unique per checkpoint.
        var main = -1 - index;
        for (var i = 0; i < parts.Count; i++)
        {
            var length = RecordFrame.HeaderSize + parts[i].Length;
            var frame = segment.Reserve(length);
            parts[i].CopyTo(frame[RecordFrame.HeaderSize..]);
            RecordFrame.Complete(frame, main, i, tombstone: false);
            segment.Commit(length, main);
        }

        segment.Seal();
        try
        {
            var flushed = storage.Flush(StoreManifest.Empty with { Segments = [SegmentInfos.Of(segment, 0)] });
            segment.ReleasePages();
            return flushed.Segments[0];
        }
        catch (SegmentWriteException)
        {
            storage.Discard(segment);
            throw;
        }
    }

    private static Segment Open(SegmentInfo info, ISegmentStorage storage)
    {
        var segment = storage.Open(info, info.Length);
        segment.ResetCounts();
        for (var offset = Segment.HeaderSize; offset < info.Length; offset += segment.UncheckedFrameAt(offset).Length)
        {
            segment.Note(offset, segment.UncheckedFrameAt(offset).Length, segment.UncheckedFrameAt(offset).Main);
        }

        segment.Seal();
        return segment;
    }

    private static IEnumerable<ReadOnlyMemory<byte>> Parts(Segment segment)
    {
        for (var offset = Segment.HeaderSize; offset < segment.Length; offset += segment.UncheckedFrameAt(offset).Length)
        {
            yield return segment.RecordAt(offset);
        }
    }
}
