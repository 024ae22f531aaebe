namespace ActorEtcd.Host.Member.Transport;

/// <summary>An incoming connection whose handshake awaits a response.</summary>
internal sealed record IncomingHandshake(HandshakeRequest Request, PeerLink Link, Action HandshakeDone)
{
    public void Respond(HandshakeResponse response)
    {
        HandshakeDone();
        Link.Stream.Write(response.ToBytes());
        if (response.Kind != HandshakeResult.Taken)
        {
            Link.Dispose();
        }
    }
}
