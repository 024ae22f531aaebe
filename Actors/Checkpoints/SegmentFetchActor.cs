using ActorEtcd.Dispatch;
using ActorEtcd.Store;
using Akka.Actor;
using Akka.Event;

namespace ActorEtcd.Checkpoints;

/// <summary>
/// The receiving end of a checkpoint transfer. It fetches the missing segments in order, with a bounded window of
/// chunks, and blocks on disk writes.
/// <code>
/// FetchCheckpoint      replaces the fetch in progress; checks for disk space and sends PinSegments to the source
/// SegmentsPinned       requests the chunks that have not arrived
/// SegmentChunk         appends it and requests more; CheckpointFetched after the last
/// SegmentUnavailable   CheckpointFetchFailed
/// Timeout              sends PinSegments again, a limited number of times
/// EndFetch             ends the fetch in progress, and releases what the store has not taken over
/// </code>
/// A chunk that is late is never requested again, because on a slow link the copies would delay the next ones. The
/// source responds in order, so a chunk is lost only if the response to a later PinSegments has arrived.
/// </summary>
internal sealed class SegmentFetchActor : UntypedActor, IWithTimers
{
    private const int ProgressSegments = 16;

    private readonly ISegmentStorage _storage;
    private readonly SegmentTransferSettings _settings;
    private readonly ILoggingAdapter _log = Context.GetLogger();
    private readonly IncomingCheckpoint _incoming;
    private Fetch? _fetch;

    /// <summary>Numbers each PinSegments. The requests for chunks carry the latest number.</summary>
    private long _lastNumber;

    public SegmentFetchActor(ISegmentStorage storage, SegmentTransferSettings settings)
    {
        _storage = storage;
        _settings = settings;
        _incoming = new IncomingCheckpoint(storage);
    }

    public ITimerScheduler Timers { get; set; } = null!;

    public static Props Props(ISegmentStorage storage, SegmentTransferSettings settings) =>
        Akka.Actor.Props.Create(() => new SegmentFetchActor(storage, settings));

    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case FetchCheckpoint m:
                Begin(m);
                break;
            case EndFetch:
                End();
                _incoming.Release();
                break;
            case SegmentMessage m when _fetch is { } fetch && m.Transfer >= fetch.FirstNumber:
                OnResponse(m, fetch);
                break;
            case Timeout when _fetch is { } fetch:
                OnTimeout(fetch);
                break;
            case SegmentMessage or Timeout:
                // It belongs to a fetch that has ended.
                break;
            default:
                Unhandled(message);
                break;
        }
    }

    // The complete segments stay: the log may already name them. If it does not, the next start deletes them.
    protected override void PostStop()
    {
        foreach (var segment in _incoming.Lacking)
        {
            segment.Abandon();
        }

        base.PostStop();
    }

    private void Begin(FetchCheckpoint request)
    {
        End();
        var fetch = _fetch = new Fetch(request, Sender, _lastNumber + 1);
        _incoming.Plan(request.Manifest.Store);
        if (_incoming.Next is null)
        {
            Finish(fetch);
            return;
        }

        var needed = _incoming.Lacking.Sum(static segment => (long)segment.Unwritten) + request.Manifest.State.Length;
        if (_storage.FreeBytes(needed) is { } free && free < needed)
        {
            var reason = $"it needs {needed} bytes, and the data volume has {free} free; free space or enlarge it";
            Fail(fetch, FetchFailure.NoSpace, reason);
            return;
        }

        _log.Info(
            "fetching {0} of the {1} segments of the checkpoint at {2}, {3} bytes",
            _incoming.Lacking.Count,
            request.Manifest.Store.AllSegments.Count(),
            request.Manifest.Index,
            _incoming.Lacking.Sum(static segment => (long)segment.Info.Length - segment.Received));
        AskForPins(fetch);
        Await();
    }

    private void OnResponse(SegmentMessage response, Fetch fetch)
    {
        switch (response)
        {
            case SegmentsPinned { Missing: [var missing, ..] }:
                Fail(fetch, FetchFailure.Unavailable, $"the source no longer has segment {missing}");
                break;
            case SegmentsPinned m when m.Transfer >= fetch.AwaitedNumber:
                fetch.AwaitedNumber = null;
                ForgetRequests();
                Advance(fetch, default);
                break;
            case SegmentChunk m:
                OnChunk(m, fetch);
                break;
            case SegmentUnavailable m:
                Fail(fetch, FetchFailure.Unavailable, $"the source no longer has segment {m.Segment}");
                break;
        }
    }

    private void OnChunk(SegmentChunk chunk, Fetch fetch)
    {
        fetch.Timeouts = 0;
        var next = _incoming.Next!;
        if (chunk.Segment != next.Info.Id || chunk.Offset != next.Received || chunk.Bytes.IsEmpty)
        {
            // An earlier chunk may be lost. Asking now costs a round trip instead of a timeout.
            if (fetch.AwaitedNumber is null)
            {
                AskForPins(fetch);
            }

            Await();
        }
        else if (chunk.Bytes.Length > next.Info.Length - next.Received)
        {
            var reason = $"the source sent more than the {next.Info.Length} bytes of segment {next.Info.Id}";
            Fail(fetch, FetchFailure.Corrupt, reason);
        }
        else
        {
            fetch.AwaitedNumber = null;
            Advance(fetch, chunk.Bytes.Span);
        }
    }

    private void Advance(Fetch fetch, ReadOnlySpan<byte> bytes)
    {
        try
        {
            if (!bytes.IsEmpty)
            {
                _incoming.Next!.Append(bytes);
            }

            // The next segment's chunks arrive during the fsync.
            RequestMore(fetch);
            CompleteSegments(fetch);
        }
        catch (Exception cause) when (cause is SegmentWriteException or SegmentCorruptedException)
        {
            // The segment failed verification, or its state on disk is unknown.
            _incoming.Next!.Abandon();
            Fail(fetch, FailureOf(cause), cause.Message);
            return;
        }

        if (_incoming.Next is null)
        {
            Finish(fetch);
        }
        else
        {
            Await();
        }
    }

    private static FetchFailure FailureOf(Exception cause) => cause switch
    {
        SegmentWriteException { IsNoSpace: true } => FetchFailure.NoSpace,
        SegmentWriteException => FetchFailure.Disk,
        _ => FetchFailure.Corrupt,
    };

    private void CompleteSegments(Fetch fetch)
    {
        while (_incoming.Next is { } next && next.Received == next.Info.Length)
        {
            if (!_incoming.TryCompleteNext())
            {
                ForgetRequests();
                RequestMore(fetch);
            }
            else if (_incoming.Lacking.Count is > 0 and var remaining && remaining % ProgressSegments == 0)
            {
                var index = fetch.Request.Manifest.Index;
                _log.Info("{0} segments of the checkpoint at {1} remain to be fetched", remaining, index);
            }
        }
    }

    // The window spans segments, or the link would idle for a round trip after each.
    private void RequestMore(Fetch fetch)
    {
        var chunks = 0;
        foreach (var segment in _incoming.Lacking.TakeWhile(_ => chunks < _settings.Window))
        {
            chunks += (segment.InFlight + _settings.ChunkBytes - 1) / _settings.ChunkBytes;
            for (; chunks < _settings.Window && segment.Unrequested > 0; chunks++)
            {
                var offset = segment.Received + segment.InFlight;
                var length = Math.Min(_settings.ChunkBytes, segment.Unrequested);
                fetch.Request.Source.Tell(new ReadSegmentChunk(_lastNumber, segment.Info.Id, offset, length));
                segment.InFlight += length;
            }
        }
    }

    private void ForgetRequests()
    {
        foreach (var segment in _incoming.Lacking)
        {
            segment.InFlight = 0;
        }
    }

    private void OnTimeout(Fetch fetch)
    {
        if (++fetch.Timeouts >= _settings.AttemptsMax)
        {
            var silence = fetch.Timeouts * _settings.ReplyTimeout;
            Fail(fetch, FetchFailure.Timeout, $"no data has arrived from the source for {silence.TotalSeconds:0.#} s");
            return;
        }

        AskForPins(fetch);
        Await();
    }

    private void AskForPins(Fetch fetch)
    {
        _lastNumber++;
        fetch.AwaitedNumber ??= _lastNumber;
        fetch.Request.Source.Tell(
            new PinSegments(_lastNumber, [.. _incoming.Lacking.Select(static segment => segment.Info.Id)]));
    }

    private void Finish(Fetch fetch)
    {
        End();
        var request = fetch.Request;
        fetch.Requester.Tell(new CheckpointFetched(request.Number, request.Manifest with { Store = _incoming.Local }));
    }

    private void Fail(Fetch fetch, FetchFailure failure, string reason)
    {
        End();
        fetch.Requester.Tell(new CheckpointFetchFailed(fetch.Request.Number, fetch.Request.Manifest, failure, reason));
    }

    // An empty list ends the source's pins. If it is lost, they expire.
    private void End()
    {
        _fetch?.Request.Source.Tell(new PinSegments(++_lastNumber, []));
        _fetch = null;
        Timers.Cancel(nameof(Timeout));
    }

    private void Await() => Timers.StartSingleTimer(nameof(Timeout), Timeout.Instance, _settings.ReplyTimeout);

    private sealed record Fetch(FetchCheckpoint Request, IActorRef Requester, long FirstNumber)
    {
        /// <summary>The first PinSegments since the last request for a chunk, while its response is awaited.</summary>
        public long? AwaitedNumber { get; set; }

        /// <summary>Consecutive timeouts without a chunk.</summary>
        public int Timeouts { get; set; }
    }

    private sealed class Timeout : INodeMessage
    {
        public static readonly Timeout Instance = new();
    }
}
