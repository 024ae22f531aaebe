using Akka.Actor;
using Akka.Event;
using Akka.Remote.Transport;
using Google.Protobuf;

namespace ActorEtcd.TestKit;

/// <summary>An Akka.Remote connection whose messages pass through a <see cref="LinkQueue"/>.</summary>
internal sealed class LinkHandle : AssociationHandle, ILinkConnection
{
    private readonly AssociationHandle _connection;
    private readonly MemberLinks _links;
    private readonly LinkQueue _outgoing;
    private readonly LinkQueue? _incoming;

    /// <param name="isOnlyHandle">Whether the other end has no such handle, so that this one applies the faults of both directions.</param>
    public LinkHandle(AssociationHandle connection, Address local, Address remote, MemberLinks links, MemberId from, MemberId to, bool isOnlyHandle)
        : base(local, remote)
    {
        (_connection, _links, Ends) = (connection, links, (from, to));
        _outgoing = new LinkQueue(links, from, to, connection.Write);
        _incoming = isOnlyHandle ? new LinkQueue(links, to, from, Receive) : null;
        ReadHandlerSource.Task.ContinueWith(
            reader => connection.ReadHandlerSource.TrySetResult(new Reader(this, reader.Result)),
            CancellationToken.None,
            TaskContinuationOptions.ExecuteSynchronously,
            TaskScheduler.Default);
        links.Opened(this);
    }

    public (MemberId One, MemberId Other) Ends { get; }

    public void End()
    {
        Close();
        _connection.Disassociate("the test ends the connection", NoLogger.Instance);
    }

    public override bool Write(ByteString payload) => _outgoing.Write(payload);

    [Obsolete("Akka.Remote calls the overload with a reason, which ends here.")]
    public override void Disassociate()
    {
        Close();
        _connection.Disassociate();
    }

    // Payloads arrive only after the reader has been set.
    private bool Receive(ByteString payload)
    {
        ReadHandlerSource.Task.Result.Notify(new InboundPayload(payload));
        return true;
    }

    private void Close()
    {
        _links.Closed(this);
        _outgoing.Close();
        _incoming?.Close();
    }

    /// <summary>Queues what arrives, and discards queued messages when the connection closes.</summary>
    private sealed class Reader(LinkHandle owner, IHandleEventListener reader) : IHandleEventListener
    {
        public void Notify(IHandleEvent handleEvent)
        {
            if (handleEvent is InboundPayload inbound && owner._incoming is { } incoming)
            {
                // The sender cannot be slowed down from here, and a gap in an open connection is not something that TCP does.
                if (!incoming.Write(inbound.Payload))
                {
                    owner.End();
                }

                return;
            }

            if (handleEvent is Disassociated)
            {
                owner.Close();
            }

            reader.Notify(handleEvent);
        }
    }
}
