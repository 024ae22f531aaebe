using ActorEtcd.Store;
using Akka.Actor;

namespace ActorEtcd.Checkpoints;

/// <summary>
/// The address at which peers reach this member's segments. Its children are the ends of checkpoint transfers.
/// <code>
/// SegmentsOffered, PinSegments, ReadSegmentChunk   forwarded to that peer's SegmentSendActor, which it starts
/// SegmentSendActor.Idle                            stops that actor, which ends its pins
/// FetchCheckpoint, EndFetch                        forwarded to the SegmentFetchActor
/// ReadRecords                                      responds with RecordsRead for a peer's repair, or not at all if a
///                                                  record is corrupt here too
/// </code>
/// </summary>
internal sealed class SegmentsActor : UntypedActor
{
    private readonly ISegmentStorage _storage;
    private readonly SegmentTransferSettings _settings;
    private readonly Dictionary<Address, IActorRef> _senders = [];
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

    public static Props Props(ISegmentStorage storage, SegmentTransferSettings settings, ViewSource views) =>
        Akka.Actor.Props.Create(() => new SegmentsActor(storage, settings, views));

    // A restarted child would have forgotten what it holds.
    protected override SupervisorStrategy SupervisorStrategy() => new OneForOneStrategy(static _ => Directive.Escalate);

    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case FetchCheckpoint or EndFetch:
                _fetch.Forward(message);
                break;
            case SegmentsOffered m:
                SenderTo(m.Peer).Forward(m);
                break;
            case PinSegments or ReadSegmentChunk:
                SenderTo(Sender.Path.Address).Forward(message);
                break;
            case SegmentSendActor.Idle m:
                StopSender(m.Peer);
                break;
            case ReadRecords m:
                Serve(m);
                break;
            default:
                Unhandled(message);
                break;
        }
    }

    private IActorRef SenderTo(Address peer)
    {
        if (!_senders.TryGetValue(peer, out var sender))
        {
            sender = Context.ActorOf(SegmentSendActor.Props(_storage, _settings, peer));
            _senders.Add(peer, sender);
        }

        return sender;
    }

    private void StopSender(Address peer)
    {
        if (_senders.Remove(peer, out var sender))
        {
            Context.Stop(sender);
        }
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
}
