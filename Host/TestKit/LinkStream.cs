using System.Net.Sockets;
using ActorEtcd.Wire;

namespace ActorEtcd.TestKit;

/// <summary>
/// Throttles or blocks reads from a peer. It sits below the peer transport, so the sender sees a full socket, as on a slow network, and
/// prioritizes urgent frames.
/// </summary>
internal sealed class LinkStream : SequentialStream
{
    /// <summary>A small send buffer, because urgent frames cannot overtake bytes that the kernel already holds.</summary>
    private const int SendBufferBytes = 32 * 1024;

    /// <summary>Each read is limited to this fraction of a second's bandwidth, for a smooth rate.</summary>
    private const int PartsOfSecond = 20;

    /// <summary>The burst allowance that compensates for late wake-ups on a busy machine.</summary>
    private static readonly TimeSpan IdleMax = TimeSpan.FromMilliseconds(100);

    private static readonly TimeSpan CheckInterval = TimeSpan.FromMilliseconds(50);

    private readonly NetworkStream _connection;
    private readonly MemberLinks _links;
    private readonly MemberId _from;
    private readonly MemberId _to;
    private TimeSpan _busyUntil;

    public LinkStream(NetworkStream connection, MemberLinks links, MemberId from, MemberId to)
        : base(FileAccess.ReadWrite)
    {
        (_connection, _links, _from, _to) = (connection, links, from, to);
        try
        {
            connection.Socket.SendBufferSize = SendBufferBytes;
        }
        catch (Exception failure) when (failure is ObjectDisposedException or SocketException)
        {
            // The handshake's time limit has just closed the socket, which the first read reports.
        }
    }

    private static TimeSpan Now => TimeProvider.System.GetElapsedTime(0);

    // Blocking is fine on the connection's dedicated thread.
    public override int Read(Span<byte> buffer)
    {
        var bytesPerSecond = _links.BytesPerSecondOf(_from, _to);
        var part = bytesPerSecond > 0 ? (int)Math.Clamp(bytesPerSecond / PartsOfSecond, 1, buffer.Length) : buffer.Length;
        var count = _connection.Read(buffer[..part]);
        Carry(count);

        // This member may give the connection up meanwhile.
        while (_links.IsCut(_from, _to) && _connection.Socket.Connected)
        {
            _links.Changed.Wait(CheckInterval);
        }

        return count;
    }

    public override int Read(byte[] buffer, int offset, int count) => Read(buffer.AsSpan(offset, count));

    public override void Write(ReadOnlySpan<byte> buffer) => _connection.Write(buffer);

    public override void Write(byte[] buffer, int offset, int count) => _connection.Write(buffer, offset, count);

    protected override void Dispose(bool disposing)
    {
        if (disposing)
        {
            _connection.Dispose();
        }

        base.Dispose(disposing);
    }

    // Waits for the transfer time of these bytes at the link's current rate.
    private void Carry(int count)
    {
        var last = Now - IdleMax;
        var begun = _busyUntil > last ? _busyUntil : last;
        while (_links.BytesPerSecondOf(_from, _to) is > 0 and var bytesPerSecond)
        {
            _busyUntil = begun + TimeSpan.FromSeconds((double)count / bytesPerSecond);
            var left = _busyUntil - Now;
            if (left <= TimeSpan.Zero)
            {
                return;
            }

            _links.Changed.Wait(left);
        }
    }
}
