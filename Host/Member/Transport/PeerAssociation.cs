using Akka.Actor;
using Akka.Remote.Transport;
using Google.Protobuf;

namespace ActorEtcd.Host.Member.Transport;

/// <summary>
/// An Akka.Remote association with a peer, independent of any connection. Its handshake and heartbeats are answered locally, so a
/// network fault never fails it, and Akka.Remote's gating and quarantine cannot delay a reconnect.
/// </summary>
internal sealed class PeerAssociation : AssociationHandle
{
    /// <summary>Akka.Remote registers its listener within a few turns; messages beyond this many are dropped meanwhile.</summary>
    private const int EarlyEventsMax = 1024;

    private readonly PeerAssociations _owner;
    private readonly Lock _gate = new();
    private readonly Queue<IHandleEvent> _early = new();
    private volatile IHandleEventListener? _listener;

    /// <param name="associate">The peer's handshake message.</param>
    public PeerAssociation(Address local, Address remote, byte[] associate, PeerAssociations owner)
        : base(local, remote)
    {
        _owner = owner;
        Deliver(associate);
        ReadHandlerSource.Task.ContinueWith(
            listener => Attach(listener.Result), CancellationToken.None, TaskContinuationOptions.ExecuteSynchronously, TaskScheduler.Default);
    }

    /// <returns>Always true. Backpressure would make Akka.Remote buffer without a limit, with heartbeats behind everything else.</returns>
    public override bool Write(ByteString payload)
    {
        var envelope = PeerEnvelope.Read(payload.Memory);
        if (envelope.Kind == PeerEnvelopeKind.Heartbeat)
        {
            Deliver(AssociationFrames.Heartbeat);
        }
        else if (envelope.Kind != PeerEnvelopeKind.Control)
        {
            _owner.Send(payload.Memory, envelope);
        }

        return true;
    }

    [Obsolete("Akka.Remote calls the overload with a reason, which calls this one.")]
    public override void Disassociate() => _owner.Disassociate(this);

    public void Deliver(ReadOnlyMemory<byte> message) => Notify(new InboundPayload(UnsafeByteOperations.UnsafeWrap(message)));

    public void End() => Notify(new Disassociated(DisassociateInfo.Unknown));

    private void Notify(IHandleEvent happened)
    {
        if (_listener is null)
        {
            lock (_gate)
            {
                if (_listener is null)
                {
                    if (_early.Count < EarlyEventsMax || happened is Disassociated)
                    {
                        _early.Enqueue(happened);
                    }

                    return;
                }
            }
        }

        _listener.Notify(happened);
    }

    private void Attach(IHandleEventListener listener)
    {
        lock (_gate)
        {
            while (_early.TryDequeue(out var happened))
            {
                listener.Notify(happened);
            }

            _listener = listener;
        }
    }
}
