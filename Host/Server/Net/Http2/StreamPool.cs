using ActorEtcd.Host.Server.Net.Budgets;

namespace ActorEtcd.Host.Server.Net.Http2;

/// <summary>
/// A connection's stream objects. One is charged from its creation until it is discarded, so a request that reuses one
/// touches no shared counter, and the handler of a reset stream counts until it returns. Guarded by the gate.
/// </summary>
internal sealed class StreamPool(ServerConnection connection, IRequestHandler requests, ClientAccount? account)
{
    public const int IdleMax = 100;

    private readonly Stack<ServerStream> _idle = [];

    /// <summary>The fewest idle streams since the last check. That many were not needed.</summary>
    private int _unusedStreams;

    /// <returns>Null if the client has used up its share of streams.</returns>
    public ServerStream? Take()
    {
        if (_idle.TryPop(out ServerStream? stream))
        {
            // Only the reader takes streams, so a violation ends this connection alone.
            Invariant.Check(stream is { IsClosed: true, HasResponded: true }, "two requests would share a stream");
            _unusedStreams = Math.Min(_unusedStreams, _idle.Count);
            return stream;
        }

        return account?.TryAdmit(ClientResource.Streams, 1) == false ? null : new ServerStream(connection, requests);
    }

    public void Recycle(ServerStream stream)
    {
        stream.End();
        if (_idle.Count < IdleMax)
        {
            _idle.Push(stream);
        }
        else
        {
            stream.Discard();
            account?.Add(ClientResource.Streams, -1);
        }
    }

    public void DiscardUnused()
    {
        if (_unusedStreams > 0)
        {
            account?.Add(ClientResource.Streams, -_unusedStreams);
            for (; _unusedStreams > 0; _unusedStreams--)
            {
                _idle.Pop().Discard();
            }
        }

        _unusedStreams = _idle.Count;
    }
}
