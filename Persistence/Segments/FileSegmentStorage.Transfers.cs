using System.Collections.Concurrent;
using System.Diagnostics.CodeAnalysis;
using ActorEtcd.Store;

namespace ActorEtcd.Persistence.Segments;

/// <content>The segments that the fetch of a checkpoint receives, or reserves because it has them already.</content>
internal sealed partial class FileSegmentStorage
{
    private readonly ConcurrentDictionary<long, SegmentInfo> _received = new();
    private readonly HashSet<long> _reserved = [];

    /// <summary>Makes a reservation atomic with the decision to delete. Never held during I/O.</summary>
    private readonly Lock _reserving = new();

    public bool TryFindSame(SegmentInfo info, [NotNullWhen(true)] out SegmentInfo? own)
    {
        lock (_reserving)
        {
            own = _received.Values.FirstOrDefault(info.HasSameContent) ?? _segments.Values
                .Where(segment => segment.FlushedCrc == info.Crc && IsReusable(segment))
                .Select(static segment => SegmentInfos.Of(segment, segment.FlushedCrc))
                .FirstOrDefault(info.HasSameContent);
            return own is not null;
        }
    }

    public bool TryReserve(SegmentInfo info, [NotNullWhen(true)] out SegmentInfo? own)
    {
        lock (_reserving)
        {
            if (TryFindSame(info, out own))
            {
                _reserved.Add(own.Id);
            }

            return own is not null;
        }
    }

    public void Release(long id)
    {
        lock (_reserving)
        {
            _reserved.Remove(id);
        }

        try
        {
            if (_received.TryRemove(id, out _))
            {
                Delete(id, spills: false);
            }
        }
        catch (SegmentWriteException)
        {
            // No manifest names it, so the next start deletes it.
        }
    }

    public ReadOnlyMemory<byte> FindPrefix(SegmentInfo remote)
    {
        foreach (var (_, segment) in _segments)
        {
            var length = segment.FlushedLength;
            var wasGrowing = !segment.IsSealed || length < segment.Length;
            if (wasGrowing && segment.MinRevision == remote.MinRevision && length > 0 && length <= remote.Length)
            {
                return segment.Slice(0, length);
            }
        }

        return default;
    }

    public long? FreeBytes(long wanted)
    {
        var free = Files.FreeBytes(_directory);
        return free < wanted && Sweeper.ReleaseDeletedFiles() ? Files.FreeBytes(_directory) : free;
    }

    public ISegmentReceiver Receive(SegmentInfo remote)
    {
        var id = Interlocked.Increment(ref _lastId);
        return new FileSegmentReceiver(Files, remote with { Id = id }, PathOf(id), info => _received[info.Id] = info);
    }

    private bool IsReusable(FileSegment segment)
    {
        var mayBeDeleted = _dropped.ContainsKey(segment.Id) && !_reserved.Contains(segment.Id);
        return segment.MayBeNamed && segment.IsSealed && segment.FlushedLength == segment.Length && !mayBeDeleted;
    }
}
