using System.Net.Sockets;
using System.Runtime.InteropServices;
using System.Text;
using ActorEtcd.Dispatch;
using ActorEtcd.Persistence.Platform;
using ActorEtcd.Persistence.Serialization;
using ActorEtcd.Wire;
using Akka.Dispatch;
using Akka.Event;

namespace ActorEtcd.Host.Member.Transport;

/// <summary>
/// An open peer connection. A dedicated thread reads, and runs the receiving actors through the relay; if they take long, a new thread
/// continues reading. The first writer sends, including what others queue meanwhile. Writers never block: a temporary thread takes over
/// while the socket buffer is full. Durations are in ticks of the <see cref="PeerSession"/>.
/// </summary>
internal sealed class PeerConnection(MemberId member, PeerLink link, PeerContext context, PeerSession session) : IRunnable
{
    private const int WriteBytesMax = PeerFrames.ChunkBytesMax + PeerFrames.HeaderSize;

    /// <summary>
    /// A socket polls as writable when a third of its buffer is free, which is 15 KB until it has grown. A longer write
    /// seldom blocks, but it can.
    /// </summary>
    private const int BriefWriteBytesMax = 8 * 1024;

    /// <summary>A connection that has sent nothing for this long sends a heartbeat.</summary>
    private const int HeartbeatTicks = 3;

    /// <summary>After this much silence, another connection is dialed and preferred.</summary>
    private const int UnresponsiveTicks = 10;

    /// <summary>After this much silence, the connection is closed.</summary>
    private const int DeadTicks = 50;

    /// <summary>How long a closing connection may take to send its queued frames.</summary>
    private const int ClosingTicks = 10;

    /// <summary>Long enough to become unresponsive, in case this member cannot dial another connection.</summary>
    private const int DoubtTicks = 2 * UnresponsiveTicks;

    private const string ClosedHere = "this member closed it";

    private readonly Lock _gate = new();
    private readonly PeerOutbox _outbox = new(context.Settings.WaitingBytesMax);
    private readonly PeerInbox _inbox = new(context.Settings.FrameBytesMax);
    private readonly RecipientResolver _recipients = new(context.System, context.Setup.HasNodeRestarted);
    private readonly byte[] _output = new byte[WriteBytesMax];
    private bool _isWriting;
    private bool _isClosing;
    private bool _hasRefused;
    private bool _hasBufferSpace;
    private string? _end;
    private volatile bool _hasReceived;
    private volatile int _silentTicks;
    private volatile int _idleTicks;
    private volatile int _doubtTicks;
    private int _ageTicks;
    private int _closingTicks;

    /// <summary>Numbers the reads. While the reading thread runs actors, <see cref="_busyWith"/> holds its read's number, and otherwise 0.</summary>
    private long _reads;
    private long _busyWith;
    private long _busyAtTick;

    public required bool IsOutgoing { get; init; }

    public int Process => link.Process;

    /// <summary>Whether both ends have adopted the connection.</summary>
    public bool IsConfirmed => IsOutgoing || _hasReceived;

    public bool IsResponsive => IsConfirmed && !IsSilent && Volatile.Read(ref _end) is null;

    /// <summary>
    /// Whether it was open during a recent pause of this process. If packets were lost meanwhile, TCP may not try again
    /// before the peer closes it.
    /// </summary>
    public bool IsInDoubt => _doubtTicks > 0;

    /// <summary>Whether something has arrived well within the last so many ticks, and so was not merely in flight before them.</summary>
    public bool HasReceivedWithin(long ticks) => IsResponsive && _silentTicks + HeartbeatTicks < ticks;

    private bool IsSilent => _silentTicks >= UnresponsiveTicks;

    /// <summary>
    /// Whether this connection may have been open when the other went silent, which was up to a heartbeat after its last bytes. The same
    /// fault may have broken this one's other direction.
    /// </summary>
    public bool PredatesFaultOf(PeerConnection other)
        => other.IsConfirmed && other.IsSilent && _ageTicks + HeartbeatTicks + 1 >= other._silentTicks;

    /// <returns>False if the connection is closing or its queue is full.</returns>
    public bool TrySend(in PeerFrame frame)
    {
        lock (_gate)
        {
            if (_isClosing || !_outbox.TryAdd(frame))
            {
                return false;
            }

            _idleTicks = 0;
            if (_isWriting)
            {
                return true;
            }

            _isWriting = true;
        }

        // After the turn that writes, so that all of its messages leave together.
        InlineExecutor.Execute(this, TurnKind.Consensus);
        return true;
    }

    /// <summary>Sends a heartbeat, closes the connection or replaces its reading thread, as needed.</summary>
    public void Tick(bool wasPaused)
    {
        _doubtTicks = wasPaused ? DoubtTicks : Math.Max(_doubtTicks - 1, 0);
        _ageTicks = Math.Min(_ageTicks + 1, 2 * DeadTicks);
        if (++_idleTicks >= HeartbeatTicks)
        {
            TrySend(new PeerFrame(AssociationFrames.Heartbeat, default) { IsUrgent = true });
        }

        if (++_silentTicks >= DeadTicks)
        {
            Close("nothing was received for 5 seconds");
        }
        else if (_isClosing && ++_closingTicks >= ClosingTicks)
        {
            Close(ClosedHere);
        }

        // Heartbeats and votes must not wait in the socket while the reading thread applies entries or serves clients.
        var busyWith = Volatile.Read(ref _busyWith);
        if (busyWith != 0 && busyWith == _busyAtTick && Interlocked.CompareExchange(ref _busyWith, 0, busyWith) == busyWith)
        {
            new Thread(ReadAll) { IsBackground = true, Name = "peer-reader" }.UnsafeStart();
        }

        _busyAtTick = busyWith;
    }

    /// <summary>Sends queued frames as long as the socket accepts them without blocking.</summary>
    public void Run()
    {
        while (Fill() is > 0 and var length)
        {
            var isWritable = _hasBufferSpace || HasBufferSpace();
            if (!isWritable || (length > BriefWriteBytesMax && !InlineExecutor.TryBeginSlowWork()))
            {
                new Thread(() => WriteAll(length)) { IsBackground = true, Name = "peer-writer" }.Start();
                return;
            }

            if (!TryWrite(length))
            {
                return;
            }

            // Only a send uses buffer space. Polling now, while the peer works, saves 2% of a linearizable read's latency.
            _hasBufferSpace = HasBufferSpace();
        }
    }

    public void Execute() => Run();

    /// <summary>Reads on the calling thread until the connection closes or another thread takes over.</summary>
    public void ReadAll()
    {
        var reason = "the other side closed it";
        try
        {
            while (_inbox.Receive(link.Stream))
            {
                if (!Deliver())
                {
                    return;
                }
            }
        }
        catch (Exception failure) when (failure is IOException or SocketException or ObjectDisposedException or InvalidDataException
            or MalformedMessageException)
        {
            InlineExecutor.QueueToPool();
            reason = failure.Message;
        }

        Close(reason);
        link.Dispose();
        PeerBulk.End(this);
        session.Closed(this, _end ?? reason);
    }

    /// <summary>Closes the connection after the queued frames are sent, or after a short timeout.</summary>
    public void CloseWhenSent()
    {
        lock (_gate)
        {
            _isClosing = true;
            if (_isWriting)
            {
                return;
            }
        }

        Close(ClosedHere);
    }

    /// <summary>Closes the connection immediately. The reading thread cleans up.</summary>
    public void Close(string reason)
    {
        Interlocked.CompareExchange(ref _end, reason, null);
        lock (_gate)
        {
            _isClosing = true;
        }

        try
        {
            link.Socket.Shutdown(SocketShutdown.Both);
            if (!Os.IsLinux)
            {
                // On Windows, a shutdown leaves the reading thread waiting for the peer, which may be gone.
                link.Socket.Dispose();
            }
        }
        catch (Exception gone) when (gone is SocketException or ObjectDisposedException)
        {
            // Already closed.
        }
    }

    /// <returns>False if another thread has taken over reading.</returns>
    private bool Deliver()
    {
        _silentTicks = 0;
        if (!_hasReceived)
        {
            _hasReceived = true;
            session.Confirmed();
        }

        InlineExecutor.Open(mustNotBlock: true, isBrief: true);
        while (_inbox.Next() is { } frame)
        {
            Take(frame);
        }

        var read = ++_reads;
        Volatile.Write(ref _busyWith, read);
        InlineExecutor.Run();
        return Interlocked.CompareExchange(ref _busyWith, 0, read) == read;
    }

    private void Take(in PeerFrame frame)
    {
        var envelope = PeerEnvelope.Read(frame.Head);
        var association = session.Associations.EnsureReader();
        if (envelope.Kind is PeerEnvelopeKind.Control or PeerEnvelopeKind.Heartbeat
            || (!context.Setup.HasClusterOfMembers && PeerProtocol.IsOfCluster(envelope)))
        {
            return;
        }

        if (PeerProtocol.Admits(envelope))
        {
            if (!frame.Bulk.IsEmpty)
            {
                PeerBulk.Arrive(this, MemoryMarshal.AsMemory(envelope.Content).Span, frame.Bulk);
            }

            association.Deliver(_recipients.Readdress(frame.Head, envelope));
        }
        else if (!_hasRefused)
        {
            _hasRefused = true;
            context.Log.Warning(
                "ignoring messages from remote peer {0} that are not part of the peer protocol; the first was for {1}, with serializer {2}",
                member,
                Encoding.UTF8.GetString(envelope.Recipient.Span),
                envelope.Serializer);
        }
    }

    private int Fill()
    {
        bool isDone;
        int length;
        lock (_gate)
        {
            length = _outbox.Fill(_output);
            _isWriting = length > 0;
            isDone = _isClosing && length == 0;
        }

        if (isDone)
        {
            Close(ClosedHere);
        }

        return length;
    }

    private bool HasBufferSpace()
    {
        try
        {
            return link.Socket.Poll(0, SelectMode.SelectWrite);
        }
        catch (Exception gone) when (gone is SocketException or ObjectDisposedException)
        {
            return true;
        }
    }

    private void WriteAll(int length)
    {
        while (length > 0 && TryWrite(length))
        {
            length = Fill();
        }
    }

    private bool TryWrite(int length)
    {
        try
        {
            link.Stream.Write(_output.AsSpan(0, length));
            return true;
        }
        catch (Exception failure) when (failure is IOException or SocketException or InvalidOperationException)
        {
            // While the reading thread disposes a TLS stream, that calls itself unauthenticated instead of disposed.
            Close(failure.Message);
            lock (_gate)
            {
                _isWriting = false;
            }

            return false;
        }
    }
}
