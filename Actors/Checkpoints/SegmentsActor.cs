using ActorEtcd.Dispatch;
using ActorEtcd.Store;
using Akka.Actor;
using Akka.Event;

namespace ActorEtcd.Checkpoints;

/// <summary>
/// Serves this member's segments to peers. Its child fetches theirs.
/// <code>
/// PinSegments        pins the segments; responds with SegmentsPinned
/// ReadSegmentChunk   responds with SegmentChunk or SegmentUnavailable
/// ReadRecords        responds with RecordsRead for a peer's repair, or not at all if a record is corrupt here too
/// FetchCheckpoint    forwarded to the child
/// </code>
/// A pinned segment stays readable after the store has replaced it and its file is deleted.
/// </summary>
internal sealed class SegmentsActor : UntypedActor, IWithTimers
{
    private readonly ISegmentStorage _storage;
    private readonly SegmentTransferSettings _settings;
    private readonly ILoggingAdapter _log = Context.GetLogger();
    private readonly Dictionary<long, Segment> _pinned = [];
    private readonly IActorRef _fetch;
    private readonly ViewSource _views;

    public SegmentsActor(ISegmentStorage storage, SegmentTransferSettings settings, ViewSource views)
    {
        _views = views;
        _storage = storage;
        _settings = settings;
        _fetch = Context.ActorOf(
            SegmentFetchActor.Props(storage, settings).WithDispatcher(settings.FetchDispatcher), "fetch");
    }

    public ITimerScheduler Timers { get; set; } = null!;

    public static Props Props(ISegmentStorage storage, SegmentTransferSettings settings, ViewSource views) =>
        Akka.Actor.Props.Create(() => new SegmentsActor(storage, settings, views));

    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case FetchCheckpoint:
                _fetch.Forward(message);
                break;
            case PinSegments m:
                Pin(m);
                break;
            case ReadSegmentChunk m:
                Serve(m);
                break;
            case ReadRecords m:
                Serve(m);
                break;
            case Unpin:
                _pinned.Clear();
                break;
            default:
                Unhandled(message);
                break;
        }
    }

    private void Pin(PinSegments request)
    {
        // A repeated fetch begins where the last one failed. Only the receiver checks what it gets, so a segment that
        // is corrupt here would fail every fetch until the scrubber gets to it.
        if (request.Segments is [var first, ..] && _pinned.ContainsKey(first))
        {
            Context.System.EventStream.Publish(new VerifySegment(first));
        }

        KeepPins();
        Sender.Tell(new SegmentsPinned(request.Transfer, [.. request.Segments.Where(id => Find(id) is null)]));
    }

    private void Serve(ReadRecords request)
    {
        try
        {
            var length = Math.Clamp(request.Length, 0, _settings.ChunkBytes);
            var (frames, isEnd) = _views.Current.FramesBetween(request.After, request.Before, length);
            Sender.Tell(new RecordsRead(request.Transfer, frames, isEnd));
        }
        catch (SegmentCorruptedException corruption)
        {
            // The sender retries, and then tries another member.
            Context.System.EventStream.Publish(new VerifySegment(corruption.SegmentId));
        }
    }

    private void Serve(ReadSegmentChunk request)
    {
        KeepPins();
        var segment = Find(request.Segment);
        if (segment is null
            || request.Length <= 0
            || request.Length > _settings.ChunkBytes
            || request.Offset < 0
            || request.Offset > segment.Length - request.Length)
        {
            _log.Warning(
                "cannot read {1} bytes at offset {2} of segment {0} for {3}", request.Segment, request.Length, request.Offset, Sender);
            Sender.Tell(new SegmentUnavailable(request.Transfer, request.Segment));
            return;
        }

        // The serializer reads the chunk, on a thread that also sends Raft's messages.
        segment.Prefetch(request.Offset, request.Length);
        Sender.Tell(new SegmentChunk(
            request.Transfer, request.Segment, request.Offset, segment.Slice(request.Offset, request.Length)));
    }

    private Segment? Find(long id)
    {
        if (!_pinned.TryGetValue(id, out var segment) && _storage.TryGet(id, out segment))
        {
            _pinned.Add(id, segment);
        }

        return segment;
    }

    private void KeepPins() => Timers.StartSingleTimer(nameof(Unpin), Unpin.Instance, _settings.PinTimeout);

    private sealed class Unpin : INodeMessage
    {
        public static readonly Unpin Instance = new();
    }
}
