using ActorEtcd.Host.Client.Http2;

namespace ActorEtcd.Host.Server.Net.Http2;

/// <content>What a client may send on a stream that it has opened (RFC 9113, sections 5.1 and 8.1), and stream errors.</content>
internal sealed partial class ServerConnection
{
    private const int HalfClosedMax = 100;
    private const int HalfClosedBytesMax = 64 * 1024;

    /// <summary>The first tick may come at once, so this is at least one full tick.</summary>
    private const int HalfClosedTicks = 2;

    private readonly RecentStreams _recent = new();

    /// <summary>The streams whose response is complete while their request is not. Guarded by the gate.</summary>
    private Dictionary<int, HalfClosedStream>? _halfClosed;

    /// <summary>Checks a DATA frame, and returns the stream that takes its bytes; null if they must be discarded.</summary>
    private ServerStream? AdmitData(in Http2Frame frame)
    {
        ServerStream? stream = FindOpen(frame.StreamId);
        int bytes = frame.Content.Length;
        if (bytes == 0)
        {
            _floods.CountOverhead();
        }
        else
        {
            _floods.DataReceived();
        }

        return Admit(frame.StreamId, stream, bytes, isLast: (frame.Flags & Frames.EndStream) != 0) ? stream : null;
    }

    /// <summary>Handles a header block on a stream that is not new.</summary>
    private void OnTrailers(int id, bool isValid)
    {
        _floods.CountOverhead();
        ServerStream? stream = FindOpen(id);
        if (stream is null && _recent.HasEnded(id))
        {
            throw new Http2Exception(Frames.ErrorStreamClosed, $"HEADERS on closed stream {id}");
        }

        if (isValid || HasClientClosed(id, stream))
        {
            if (Admit(id, stream, bytes: 0, isLast: true) && Complete(stream!, []))
            {
                _toWake.Add(stream!);
            }
        }
        else if (stream is not null || FindHalfClosed(id) is not null)
        {
            FailStream(id, Frames.ErrorProtocol);
        }
        else
        {
            // Only trailers can have been in flight, so the client is opening a stream out of order.
            throw Violation($"new stream {id} after stream {_lastStream}");
        }
    }

    /// <summary>Checks a part of a request against its stream's state and content-length; true if the handler gets it.</summary>
    private bool Admit(int id, ServerStream? stream, int bytes, bool isLast)
    {
        if (HasClientClosed(id, stream))
        {
            FailStream(id, Frames.ErrorStreamClosed);
            return false;
        }

        HalfClosedStream? halfClosed = stream is null ? FindHalfClosed(id) : null;
        if (stream is null && halfClosed is null)
        {
            // The frame may have been in flight when the server reset the stream.
            return false;
        }

        if ((stream?.Declared ?? halfClosed?.Declared)?.Allows(bytes, isLast) == false)
        {
            FailStream(id, Frames.ErrorProtocol);
            return false;
        }

        if (isLast)
        {
            _recent.Ended(id);
        }

        if (halfClosed is not null && (isLast || (halfClosed.DiscardedBytes += bytes) > HalfClosedBytesMax))
        {
            lock (_gate)
            {
                if (_halfClosed!.Remove(id) && !isLast)
                {
                    AppendReset(id, Frames.ErrorNone);
                }
            }
        }

        return stream is not null;
    }

    private bool HasClientClosed(int id, ServerStream? stream) => _recent.HasEndedOrIsCancelled(id) || stream is { Body.IsComplete: true };

    private ServerStream? FindOpen(int id) => Find(id) is { IsClosed: false } stream ? stream : null;

    private HalfClosedStream? FindHalfClosed(int id)
    {
        lock (_gate)
        {
            return _halfClosed?.GetValueOrDefault(id);
        }
    }

    /// <summary>Answers a stream error. Further frames on the stream are discarded.</summary>
    private void FailStream(int id, uint error)
    {
        _recent.Forget(id);
        CloseStream(id, error, "the request violated the HTTP/2 protocol");
        _floods.CountWastedStream();
    }

    /// <summary>Closes a stream for the reader, sending RST_STREAM if a code is given; false if it had no unfinished response.</summary>
    private bool CloseStream(int id, uint? reset, string reason)
    {
        lock (_gate)
        {
            if (reset is { } error)
            {
                AppendReset(id, error);
            }

            _halfClosed?.Remove(id);
            if (!_streams.TryGetValue(id, out ServerStream? stream))
            {
                return false;
            }

            AbortLocked(stream, reason);
            return true;
        }
    }

    /// <summary>
    /// Tells the client that it need not send the rest of its request. gRPC clients expect that at once. A plain HTTP request gets
    /// a moment to finish: its body is usually in flight, and is then validated however fast the handler was.
    /// </summary>
    private void RespondedEarlyLocked(ServerStream stream)
    {
        if (stream.IsGrpc || _halfClosed?.Count >= HalfClosedMax)
        {
            AppendReset(stream.Id, Frames.ErrorNone);
            return;
        }

        (_halfClosed ??= [])[stream.Id] = new HalfClosedStream(stream.Declared) { SendWindow = stream.SendWindow };
        TickSoonLocked();
    }

    private void ExpireHalfClosedLocked()
    {
        if (_halfClosed is null)
        {
            return;
        }

        foreach ((int id, HalfClosedStream stream) in _halfClosed)
        {
            if (++stream.Ticks < HalfClosedTicks)
            {
                TickSoonLocked();
                continue;
            }

            _halfClosed.Remove(id);
            AppendReset(id, Frames.ErrorNone);
        }
    }

    private sealed class HalfClosedStream(DeclaredLength? declared)
    {
        public DeclaredLength? Declared { get; } = declared;

        public long SendWindow { get; set; }

        public int DiscardedBytes { get; set; }

        public int Ticks { get; set; }
    }
}
