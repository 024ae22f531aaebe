using ActorEtcd.Dispatch;
using ActorEtcd.Store;
using Akka.Actor;
using Akka.Event;

namespace ActorEtcd.Checkpoints;

/// <summary>
/// Fetches a checkpoint's missing segments from a peer, one at a time, with a bounded window of chunks. It blocks on disk writes.
/// <code>
/// FetchCheckpoint      replaces the transfer in progress; sends PinSegments to the source
/// SegmentsPinned       requests the first segment
/// SegmentChunk         appends it and requests more; CheckpointFetched after the last
/// SegmentUnavailable   CheckpointFetchFailed
/// Timeout              retries from the current offset, a limited number of times
/// </code>
/// Complete and partial segments of a failed transfer are reused by the next.
/// </summary>
internal sealed class SegmentFetchActor : UntypedActor, IWithTimers
{
    private const int ProgressSegments = 16;

    private readonly ISegmentStorage _storage;
    private readonly SegmentTransferSettings _settings;
    private readonly ILoggingAdapter _log = Context.GetLogger();
    private SegmentTransfer? _transfer;
    private long _lastTransfer;

    // The segment being received, as the source describes it, and the requested length.
    private SegmentInfo? _current;
    private ISegmentReceiver? _receiver;
    private int _requested;

    public SegmentFetchActor(ISegmentStorage storage, SegmentTransferSettings settings)
    {
        _storage = storage;
        _settings = settings;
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
            case SegmentMessage m when _transfer is not null && m.Transfer == _transfer.Id:
                OnResponse(m, _transfer);
                break;
            case SegmentMessage:
                // A response to a transfer that is no longer active.
                break;
            case Timeout when _transfer is not null:
                OnTimeout(_transfer);
                break;
            case Timeout:
                break;
            default:
                Unhandled(message);
                break;
        }
    }

    protected override void PostStop()
    {
        _receiver?.Abandon();
        base.PostStop();
    }

    private void Begin(FetchCheckpoint request)
    {
        _transfer = new SegmentTransfer(++_lastTransfer, request, Sender);
        _transfer.FindLacking(_storage);
        if (_transfer.Lacking.Count == 0)
        {
            Finish(_transfer);
            return;
        }

        _log.Info(
            "fetching {0} of the {1} segments of the checkpoint at {2}, {3} bytes",
            _transfer.Lacking.Count,
            request.Manifest.Store.AllSegments.Count(),
            request.Manifest.Index,
            _transfer.Lacking.Sum(info => (long)info.Length));
        AskForPins(_transfer);
        Await();
    }

    private void OnResponse(SegmentMessage response, SegmentTransfer transfer)
    {
        switch (response)
        {
            case SegmentsPinned { Missing.Length: > 0 } m:
                Fail(transfer, $"the source no longer has segment {m.Missing[0]}");
                break;
            case SegmentsPinned when !transfer.IsPinned:
                transfer.IsPinned = true;
                Writing(transfer, () => NextSegment(transfer));
                break;
            case SegmentChunk m:
                OnChunk(m, transfer);
                break;
            case SegmentUnavailable m:
                Fail(transfer, $"the source no longer has segment {m.Segment}");
                break;
        }
    }

    private void OnChunk(SegmentChunk chunk, SegmentTransfer transfer)
    {
        // Skips chunks that follow a lost one, and duplicates caused by a retry.
        if (_current is null || _receiver is null
            || chunk.Segment != _current.Id || chunk.Offset != _receiver.Received || chunk.Bytes.IsEmpty)
        {
            return;
        }

        if (chunk.Bytes.Length > _current.Length - _receiver.Received)
        {
            Fail(transfer, $"the source sent more than the {_current.Length} bytes of segment {_current.Id}");
            return;
        }

        transfer.Attempts = 0;
        Await();
        Writing(transfer, () =>
        {
            _receiver.Append(chunk.Bytes.Span);
            if (_receiver.Received == _current.Length)
            {
                Complete(transfer);
            }
            else
            {
                RequestMore(transfer);
            }
        });
    }

    private void NextSegment(SegmentTransfer transfer)
    {
        var next = transfer.Lacking.Peek();
        if (_receiver is null || _current is null || !_current.HasSameContent(next))
        {
            _receiver?.Abandon();
            _receiver = _storage.Receive(next);
        }

        _current = next;
        _requested = _receiver.Received;
        RequestMore(transfer);
    }

    private void Complete(SegmentTransfer transfer)
    {
        var (info, receiver) = (transfer.Lacking.Dequeue(), _receiver!);
        var isLast = transfer.Lacking.Count == 0;
        _receiver = null;
        try
        {
            // The next segment's chunks arrive during the fsync.
            if (!isLast)
            {
                NextSegment(transfer);
            }

            transfer.Own[info.Id] = receiver.Complete();
        }
        catch
        {
            receiver.Abandon();
            throw;
        }

        if (isLast)
        {
            Finish(transfer);
        }
        else if (transfer.Lacking.Count % ProgressSegments == 0)
        {
            _log.Info(
                "{0} segments of the checkpoint at {1} remain to be fetched",
                transfer.Lacking.Count,
                transfer.Request.Manifest.Index);
        }
    }

    private void RequestMore(SegmentTransfer transfer)
    {
        var ahead = Math.Min(_current!.Length, _receiver!.Received + (_settings.Window * _settings.ChunkBytes));
        while (_requested < ahead)
        {
            var length = Math.Min(_settings.ChunkBytes, _current.Length - _requested);
            transfer.Request.Source.Tell(new ReadSegmentChunk(transfer.Id, _current.Id, _requested, length));
            _requested += length;
        }
    }

    private void OnTimeout(SegmentTransfer transfer)
    {
        transfer.Attempts++;
        if (transfer.Attempts >= _settings.AttemptsMax)
        {
            Fail(transfer, $"no response to {transfer.Attempts} consecutive requests");
            return;
        }

        if (transfer.IsPinned)
        {
            _requested = _receiver!.Received;
            RequestMore(transfer);
        }
        else
        {
            AskForPins(transfer);
        }

        Await();
    }

    private static void AskForPins(SegmentTransfer transfer) => transfer.Request.Source.Tell(
        new PinSegments(transfer.Id, [.. transfer.Lacking.Select(info => info.Id)]));

    private void Writing(SegmentTransfer transfer, Action write)
    {
        try
        {
            write();
        }
        catch (Exception cause) when (cause is SegmentWriteException or SegmentCorruptedException)
        {
            // Discards the partial segment: it failed verification, or its state on disk is unknown.
            _receiver?.Abandon();
            _receiver = null;
            Fail(transfer, cause.Message);
        }
    }

    private void Finish(SegmentTransfer transfer)
    {
        End();
        transfer.Requester.Tell(new CheckpointFetched(transfer.OwnManifest()));
    }

    private void Fail(SegmentTransfer transfer, string reason)
    {
        End();
        transfer.Requester.Tell(new CheckpointFetchFailed(transfer.Request.Manifest, reason));
    }

    private void End()
    {
        _transfer = null;
        Timers.Cancel(nameof(Timeout));
    }

    private void Await() => Timers.StartSingleTimer(nameof(Timeout), Timeout.Instance, _settings.ReplyTimeout);

    private sealed class Timeout : INodeMessage
    {
        public static readonly Timeout Instance = new();
    }
}
