using ActorEtcd.Dispatch;
using ActorEtcd.Host.Client.Http2;
using Microsoft.AspNetCore.Http;

namespace ActorEtcd.Host.Server.Net.Http2;

/// <content>Receiving: one loop reads, takes frames apart and then starts the handlers of all requests that came together.</content>
internal sealed partial class ServerConnection
{
    private const int InputBytesMin = 4 * 1024;
    private const int InputBytesMax = 32 * 1024;

    private readonly RequestHeadReader _heads = new();

    /// <summary>Streams whose handler must be started, or resumed because data has arrived.</summary>
    private readonly List<ServerStream> _ready = [];
    private readonly List<ServerStream> _toWake = [];
    private byte[] _input = GC.AllocateUninitializedArray<byte>(InputBytesMin);
    private bool _hasPreface;
    private int _lastStream;

    /// <summary>The highest stream of the earlier reads. The handlers of later streams have not been started.</summary>
    private int _lastStarted;

    /// <summary>The stream that was opened last, while its handler has not been started.</summary>
    private ServerStream? _latest;

    // Well above the limit on decoded fields, so that a client that exceeds that one loses its request but not its connection.
    protected override int HeaderBlockBytesMax => 4 * RequestHeadReader.FieldBytesMax;

    private async Task ReadAsync()
    {
        int count = 0;
        while (await _bytes.ReceiveAsync(_input.AsMemory(count)) is > 0 and var received)
        {
            _keepAlive.Heard();
            if (IsClosingFor(Closing.Drained))
            {
                count = 0;
                continue;
            }

            count += received;
            int used = Take(_input.AsSpan(0, count));
            bool isFull = count == _input.Length;
            count -= used;
            if (isFull && _input.Length < InputBytesMax)
            {
                byte[] larger = GC.AllocateUninitializedArray<byte>(_input.Length * 2);
                _input.AsSpan(used, count).CopyTo(larger);
                _input = larger;
            }
            else if (count > 0 && used > 0)
            {
                _input.AsSpan(used, count).CopyTo(_input);
            }

            _inputCharge.Set(HeaderBlockCapacity);
            if (IsEvicted)
            {
                return;
            }

            // Backpressure: stop reading requests while the client does not read responses.
            _isReaderPaused = true;
            await WaitForCapacityAsync();
            _isReaderPaused = false;
        }
    }

    /// <summary>Handles all complete frames, and flushes their output together.</summary>
    private int Take(ReadOnlySpan<byte> bytes)
    {
        lock (_gate)
        {
            _isTaking = true;
        }

        int used = 0;
        try
        {
            if (!_hasPreface)
            {
                ReadOnlySpan<byte> expected = Frames.Preface;
                int length = Math.Min(bytes.Length, expected.Length);
                if (!bytes[..length].SequenceEqual(expected[..length]))
                {
                    throw Violation("no HTTP/2 preface");
                }

                if (length < expected.Length)
                {
                    return 0;
                }

                _hasPreface = true;
                used = length;
            }

            used += DispatchFrames(bytes[used..]);
            RunReady();
        }
        finally
        {
            bool mustSend;
            lock (_gate)
            {
                _isTaking = false;
                NoteProgressLocked(isUnfinished: used < bytes.Length || IsInHeaderBlock);
                CloseIfDoneLocked();
                mustSend = !HoldLocked() && TakeSendLocked();
            }

            SendIf(mustSend);
        }

        return used;
    }

    private void RunReady()
    {
        _latest = null;
        _lastStarted = _lastStream;

        // Run the actors that these requests activate on this thread, which is cheaper than waking another.
        InlineExecutor.Open(mustNotBlock: true);
        try
        {
            foreach (ServerStream stream in _ready)
            {
                stream.Serve();
            }
        }
        finally
        {
            InlineExecutor.Run();
        }

        _ready.Clear();
        foreach (ServerStream stream in _toWake)
        {
            if (stream.IsGrpc)
            {
                stream.Body.Wake();
            }
            else
            {
                ThreadPool.UnsafeQueueUserWorkItem(stream.Body, preferLocal: false);
            }
        }

        _toWake.Clear();
    }

    private void RequireKnown(int streamId)
    {
        // The server opens no streams, so those with even ids stay idle.
        if ((streamId & 1) == 0 || streamId > _lastStream)
        {
            throw Violation($"stream {streamId} is not open");
        }
    }

    private ServerStream? Find(int streamId)
    {
        if (_latest is { } latest && latest.Id == streamId)
        {
            return latest;
        }

        RequireKnown(streamId);
        lock (_gate)
        {
            return _streams.GetValueOrDefault(streamId);
        }
    }

    protected override void OnHeaderBlock(int streamId, bool endsStream, ReadOnlySpan<byte> block)
    {
        if (streamId <= _lastStream)
        {
            OnTrailers(streamId, isValid: _heads.ReadTrailers(block) && endsStream);
            return;
        }

        _lastStream = streamId;
        _floods.StreamOpened();
        RequestHead? head = _heads.Read(block);
        if (head is null && _heads.IsTooLarge)
        {
            RefuseHeaders(streamId, endsStream);
            return;
        }

        if (head is null || (endsStream && head.ContentLength > 0))
        {
            FailStream(streamId, Frames.ErrorProtocol);
            return;
        }

        if (endsStream)
        {
            _recent.Ended(streamId);
        }

        Open(streamId, head, endsStream);
    }

    private void RefuseHeaders(int streamId, bool isWhole)
    {
        _floods.CountWastedStream();
        lock (_gate)
        {
            int at = BeginHeaders(streamId, endsStream: true);
            ResponseHeaderEncoder.AppendStatus(_filling, StatusCodes.Status431RequestHeaderFieldsTooLarge);
            EndHeaders(at, streamId, endsStream: true);
            if (!isWhole)
            {
                AppendReset(streamId, Frames.ErrorNone);
            }
        }
    }

    protected override void OnReset(int streamId, uint error)
    {
        RequireKnown(streamId);
        _floods.CountOverhead();
        _recent.Cancelled(streamId);
        ReportIfAbandoned(streamId);
        if (CloseStream(streamId, reset: null, "the client cancelled the request") && streamId > _lastStarted)
        {
            _floods.CountWastedStream();
        }
    }
}
