namespace ActorEtcd.Host.Member.Transport;

/// <summary>A connection's send queue, chunked as in <see cref="PeerFrames"/>. The owner must lock it.</summary>
internal sealed class PeerOutbox(long bytesMax)
{
    private const int UrgentFramesMax = 16 * 1024;
    private const int UrgentRenewalsMax = 1024;

    private readonly Queue<PeerFrame> _urgent = [];
    private readonly Queue<PeerFrame> _ordinary = [];

    /// <summary>How much of the first ordinary frame is written.</summary>
    private int _written;

    private long _bytes;

    public bool IsEmpty => _urgent.Count == 0 && _ordinary.Count == 0;

    /// <returns>False if the queue is full. An empty queue accepts a frame of any size, and urgent frames have their own limit.</returns>
    public bool TryAdd(in PeerFrame frame)
    {
        var isUrgent = frame.IsUrgent || (frame.IsRenewal && _urgent.Count < UrgentRenewalsMax);
        if (isUrgent ? _urgent.Count >= UrgentFramesMax : _bytes + frame.Length > bytesMax && !IsEmpty)
        {
            return false;
        }

        _bytes += frame.Length;
        (isUrgent ? _urgent : _ordinary).Enqueue(frame);
        return true;
    }

    /// <summary>Moves as much as fits into the buffer, urgent frames first.</summary>
    /// <returns>The bytes that the buffer holds now.</returns>
    public int Fill(Span<byte> buffer)
    {
        var length = 0;
        while (_urgent.TryPeek(out var urgent) && length + PeerFrames.HeaderSize + urgent.Length <= buffer.Length)
        {
            length += Write(buffer[length..], urgent, from: 0, urgent.Length, isUrgent: true);
            _urgent.Dequeue();
            _bytes -= urgent.Length;
        }

        while (_ordinary.TryPeek(out var frame) && length + PeerFrames.HeaderSize < buffer.Length)
        {
            var space = buffer.Length - length - PeerFrames.HeaderSize;
            var chunk = Math.Min(frame.Length - _written, Math.Min(PeerFrames.ChunkBytesMax, space));
            length += Write(buffer[length..], frame, _written, chunk, isUrgent: false);
            _written += chunk;
            if (_written == frame.Length)
            {
                _ordinary.Dequeue();
                _bytes -= frame.Length;
                _written = 0;
            }
        }

        return length;
    }

    private static int Write(Span<byte> output, in PeerFrame frame, int from, int count, bool isUrgent)
    {
        PeerFrames.WriteHeader(output, isUrgent, count, frame);
        frame.CopyTo(from, output.Slice(PeerFrames.HeaderSize, count));
        return PeerFrames.HeaderSize + count;
    }
}
