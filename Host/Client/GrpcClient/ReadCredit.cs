namespace ActorEtcd.Host.Client.GrpcClient;

/// <summary>
/// Decides how many bytes of a stream the server may send again. While the application has read every complete message,
/// all bytes are credited, or a message larger than the window could never arrive. Thread-safe.
/// <para>Invariant: the unread bytes are at most the window and one message.</para>
/// </summary>
internal sealed class ReadCredit
{
    private readonly Lock _gate = new();
    private int _withheldBytes;
    private int _unreadMessages;

    /// <summary>Call it before the application can read the message.</summary>
    public void OnMessage() => Interlocked.Increment(ref _unreadMessages);

    /// <summary>Call it after the frame's messages. Returns the bytes to credit.</summary>
    public int OnData(int bytes) => Release(received: bytes, read: 0);

    /// <summary>Returns the bytes to credit.</summary>
    public int OnRead(int bytes)
    {
        Interlocked.Decrement(ref _unreadMessages);
        return Release(received: 0, read: bytes);
    }

    private int Release(int received, int read)
    {
        lock (_gate)
        {
            _withheldBytes += received;
            int released = Volatile.Read(ref _unreadMessages) == 0 ? _withheldBytes : Math.Min(read, _withheldBytes);
            _withheldBytes -= released;
            return released;
        }
    }
}
