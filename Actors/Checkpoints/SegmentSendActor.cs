using ActorEtcd.Dispatch;
using ActorEtcd.Store;
using Akka.Actor;
using Akka.Event;

namespace ActorEtcd.Checkpoints;

/// <summary>
/// The sending end of the checkpoint transfers to one peer. It pins the segments of at most one checkpoint, which stay
/// readable after the store has replaced them and their files are deleted.
/// <code>
/// SegmentsOffered    pins them until the peer says which it needs, unless the peer is fetching others
/// PinSegments        replaces the pins; responds with SegmentsPinned
/// ReadSegmentChunk   responds with SegmentChunk or SegmentUnavailable
/// Idle               passed to the parent, which stops this actor
/// </code>
/// </summary>
internal sealed class SegmentSendActor(ISegmentStorage storage, SegmentTransferSettings settings, Address peer)
    : UntypedActor, IWithTimers
{
    private readonly ILoggingAdapter _log = Context.GetLogger();

    /// <summary>The segments whose last bytes were sent since the peer last named the ones that it needs.</summary>
    private readonly HashSet<long> _sent = [];
    private Dictionary<long, Segment> _pinned = [];
    private bool _isFetching;

    public ITimerScheduler Timers { get; set; } = null!;

    public static Props Props(ISegmentStorage storage, SegmentTransferSettings settings, Address peer) =>
        Akka.Actor.Props.Create(() => new SegmentSendActor(storage, settings, peer));

    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case Idle:
                Context.Parent.Tell(message);
                return;
            case SegmentsOffered when _isFetching:
                return;
            case SegmentsOffered m:
                Pin(m.Store.AllSegments.Select(static info => info.Id));
                break;
            case PinSegments m:
                OnPin(m);
                break;
            case ReadSegmentChunk m:
                Serve(m);
                break;
            default:
                Unhandled(message);
                return;
        }

        Timers.StartSingleTimer(nameof(Idle), new Idle(peer), settings.PinTimeout);
    }

    private void OnPin(PinSegments request)
    {
        _isFetching = !request.Segments.IsEmpty;
        if (_isFetching)
        {
            // A repeated fetch begins where the last one failed. Only the receiver checks what it gets, so a segment
            // that is corrupt here would fail every fetch until the scrubber gets to it.
            if (_sent.Contains(request.Segments[0]))
            {
                Context.System.EventStream.Publish(new VerifySegment(request.Segments[0]));
            }

            _sent.Clear();
        }

        Pin(request.Segments);
        Reply(new SegmentsPinned(request.Transfer, request.Segments.RemoveAll(_pinned.ContainsKey)));
    }

    private void Pin(IEnumerable<long> ids) =>
        _pinned = ids.Distinct().Select(Find).OfType<Segment>().ToDictionary(static segment => segment.Id);

    private void Serve(ReadSegmentChunk request)
    {
        var segment = Find(request.Segment);
        if (segment is null
            || request.Length <= 0
            || request.Length > settings.ChunkBytes
            || request.Offset < 0
            || request.Offset > segment.Length - request.Length)
        {
            _log.Warning(
                "cannot read {1} bytes at offset {2} of segment {0} for {3}",
                request.Segment,
                request.Length,
                request.Offset,
                Sender);
            Reply(new SegmentUnavailable(request.Transfer, request.Segment));
            return;
        }

        if (request.Offset + request.Length == segment.Length)
        {
            _sent.Add(segment.Id);
        }

        // The serializer reads the chunk, on a thread that also sends Raft's messages.
        segment.Prefetch(request.Offset, request.Length);
        Reply(new SegmentChunk(
            request.Transfer, request.Segment, request.Offset, segment.Slice(request.Offset, request.Length)));
    }

    private Segment? Find(long id) => _pinned.TryGetValue(id, out var segment) || storage.TryGet(id, out segment)
        ? segment
        : null;

    private void Reply(SegmentMessage response) => Sender.Tell(response, Context.Parent);

    /// <summary>The peer has asked for nothing within the pin timeout.</summary>
    internal sealed record Idle(Address Peer) : INodeMessage;
}
