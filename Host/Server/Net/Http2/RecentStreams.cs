namespace ActorEtcd.Host.Server.Net.Http2;

/// <summary>
/// Remembers how the client closed its side of recent streams, to tell a protocol error from frames that were in flight when the
/// server reset a stream. A newer stream may displace an entry; late frames of a forgotten stream are discarded, which RFC 9113
/// allows (section 5.1). Used only by the connection's reader.
/// </summary>
internal sealed class RecentStreams
{
    private const int Slots = 64;

    // The id of a stream that got END_STREAM, or the negated id of one that got RST_STREAM.
    private readonly int[] _ids = new int[Slots];

    public void Ended(int id) => Slot(id) = id;

    public void Cancelled(int id) => Slot(id) = -id;

    public bool HasEnded(int id) => Slot(id) == id;

    public bool HasEndedOrIsCancelled(int id) => Math.Abs(Slot(id)) == id;

    public void Forget(int id)
    {
        if (HasEndedOrIsCancelled(id))
        {
            Slot(id) = 0;
        }
    }

    private ref int Slot(int id) => ref _ids[(id >> 1) % Slots];
}
