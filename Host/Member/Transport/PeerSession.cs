using ActorEtcd.Dispatch;
using ActorEtcd.Members;
using Akka.Event;

namespace ActorEtcd.Host.Member.Transport;

/// <summary>
/// Keeps a peer connected. The rules depend only on the connections that are open now, so no earlier fault can keep two members apart:
/// <code>
/// accept   every incoming connection of the process that holds the member's id, whatever else is open or being dialed
/// receive  from every connection
/// send     on the newest responsive connection
/// dial     all addresses at once while no connection is healthy, without waiting for attempts that hang
/// </code>
/// A dedicated thread applies them. Silence is counted in its ticks, so neither a pause of this process nor the wall clock affects it.
/// After such a pause no connection counts as healthy, and proposals are forwarded only on a new one.
/// </summary>
internal sealed class PeerSession
{
    /// <summary>Dialing stops this long after the last message to the peer, as after its removal.</summary>
    private const int WantedTicks = 50;

    /// <summary>A dial that has neither succeeded nor failed by then is joined by another.</summary>
    private const int DialTicks = 10;

    private const int DialsMax = 16;
    private const int ConnectionsMax = 4;
    private const int HeldFramesMax = 256;

    private static readonly TimeSpan TickInterval = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan PauseMin = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan BackoffMin = TimeSpan.FromMilliseconds(5);
    private static readonly TimeSpan BackoffMax = TimeSpan.FromMilliseconds(250);

    /// <summary>
    /// Replaces <see cref="DialTicks"/> for the first dial after a lost connection. Linux can drop a SYN without a
    /// reset while it closes a dead process's listener, and repeats it only after a second.
    /// </summary>
    private static readonly TimeSpan FirstDialWait = TimeSpan.FromMilliseconds(30);

    private readonly MemberId _member;
    private readonly PeerContext _context;
    private readonly long _startedAt;
    private readonly object _gate = new();

    /// <summary>Oldest first.</summary>
    private readonly List<PeerConnection> _connections = [];

    /// <summary>Frames that wait for the dial in progress.</summary>
    private readonly Queue<PeerFrame> _held = new();

    /// <summary>The tick at which each process first claimed the id from the present holder.</summary>
    private readonly Dictionary<int, long> _challengedAt = [];

    private volatile PeerConnection? _current;
    private volatile int _wantedTicks;
    private TimeSpan _backoff;
    private TimeSpan _dialAt;
    private TimeSpan _dialedAt;
    private bool _isFirstDial;
    private int _dials;
    private long _ticks;
    private long _tickedAt;

    /// <summary>The process that is taken for the member; see <see cref="ProcessClaim"/>.</summary>
    private volatile int _holder;
    private bool _isRunning;
    private bool _isStopped;

    public PeerSession(MemberId member, PeerContext context)
    {
        (_member, _context) = (member, context);
        _startedAt = Clock.GetTimestamp();
        Associations = new PeerAssociations(member, context, this);
    }

    public PeerAssociations Associations { get; }

    private TimeProvider Clock => _context.Setup.Clock;

    private TimeSpan Now => Clock.GetElapsedTime(_startedAt);

    /// <summary>True from the end of a pause until the next tick, which a waiting request can precede.</summary>
    private bool WasPaused => Clock.GetElapsedTime(Volatile.Read(ref _tickedAt)) >= PauseMin;

    /// <summary>Never blocks. A frame that cannot be sent is dropped, which every peer protocol tolerates.</summary>
    public void Send(in PeerFrame frame)
    {
        _wantedTicks = WantedTicks;
        if (frame.Length > _context.Settings.FrameBytesMax)
        {
            _context.Log.Error(
                "discarding a message of {0} bytes to remote peer {1}: the limit is {2}", frame.Length, _member, _context.Settings.FrameBytesMax);
        }
        else if (MayGetLost(frame) || !(_current?.TrySend(frame) ?? TryHold(frame)))
        {
            Drop(frame);
        }
    }

    /// <summary>Checks a process that has dialed this member. It blocks the connection's thread if the process is new.</summary>
    /// <returns>Why it is refused, or null.</returns>
    public string? Admit(int process)
    {
        var registered = process == _holder ? process : _context.Dialer.Query(_member);
        string reason;
        lock (_gate)
        {
            var others = _connections.FindAll(other => other.Process != process && other.IsResponsive);
            var waited = _ticks - _challengedAt.GetValueOrDefault(process, _ticks);
            switch (ProcessClaim.Judge(process, registered, others.Count > 0, others.Exists(other => other.HasReceivedWithin(waited))))
            {
                case ProcessClaim.Verdict.Admitted:
                    HandTo(process);
                    return null;
                case ProcessClaim.Verdict.Refused when registered is { } answering:
                    HandTo(answering);
                    reason = $"{PeerLinkLog.MemberIdInUse}: member {_member} runs at {string.Join(',', _context.Setup.Peers.UrlsOf(_member))}";
                    break;
                case ProcessClaim.Verdict.Refused:
                    reason = $"{PeerLinkLog.MemberIdInUse}: another process is connected as member {_member}";
                    break;
                default:
                    _challengedAt.TryAdd(process, _ticks);
                    return $"the previous process of member {_member} is still connected";
            }
        }

        _context.Links.RefusedProcess(_member, reason);
        return reason;
    }

    /// <summary>Adopts a connection after its handshake, and reads from it on the calling thread.</summary>
    public void Serve(PeerLink link, bool isOutgoing)
    {
        var wired = _context.Setup.Wire is { } wire ? link with { Stream = wire(_member, link.Stream) } : link;
        var connection = new PeerConnection(_member, wired, _context, this) { IsOutgoing = isOutgoing };
        _context.Setup.Peers.Levels.Connected(connection, _member, link.Levels.Supported, link.Levels.InUse, connection.Close);
        lock (_gate)
        {
            // Only the dialer discards a duplicate, and only of its own: if each side preferred the other's, neither would be left.
            if (_isStopped || (isOutgoing ? _connections.Exists(other => other.IsOutgoing && IsHealthy(other)) : link.Process != _holder))
            {
                connection.Close("it is not needed");
            }
            else
            {
                HandTo(link.Process);

                // The first frame shows the other end that this one has adopted the connection.
                connection.TrySend(new PeerFrame(AssociationFrames.Heartbeat, default) { IsUrgent = true });
                _connections.Add(connection);
                Select();
                Wake();
            }
        }

        connection.ReadAll();
    }

    /// <summary>The connection has received its first bytes.</summary>
    public void Confirmed()
    {
        lock (_gate)
        {
            Select();
        }
    }

    public void Closed(PeerConnection connection, string reason)
    {
        _context.Setup.Peers.Levels.Disconnected(connection);
        lock (_gate)
        {
            var wasConnected = _current is not null;
            _connections.Remove(connection);
            Select();
            if (wasConnected && _current is null && !_isStopped)
            {
                _context.Links.Lost(_member, reason);
                _context.System.EventStream.Publish(new PeerDisconnected(_member));
                _isFirstDial = true;
                BackOff();
            }
        }
    }

    /// <summary>Closes the connections after their queued frames, and dials no more until the next message.</summary>
    public void Disconnect()
    {
        lock (_gate)
        {
            _wantedTicks = 0;
            _connections.ForEach(static connection => connection.CloseWhenSent());
        }
    }

    public void Stop()
    {
        lock (_gate)
        {
            _isStopped = true;
            _connections.ForEach(static connection => connection.Close("this member is stopping"));
            Monitor.Pulse(_gate);
        }
    }

    private void HandTo(int process)
    {
        if (_holder != process)
        {
            _holder = process;
            _challengedAt.Clear();
        }

        foreach (var connection in _connections.Where(connection => connection.Process != process))
        {
            connection.Close("another process runs as that member now");
        }
    }

    // Every other message is repeated if it is lost. A lost proposal can only time out.
    private bool MayGetLost(in PeerFrame frame) => frame.IsForward && (WasPaused || _current is { IsInDoubt: true });

    private bool TryHold(in PeerFrame frame)
    {
        lock (_gate)
        {
            if (_current is { } current)
            {
                return current.TrySend(frame);
            }

            if (_isStopped || frame.IsForward || _held.Count == HeldFramesMax)
            {
                return false;
            }

            _held.Enqueue(frame);
            if (_held.Count == 1)
            {
                Wake();
            }

            return true;
        }
    }

    private void Drop(in PeerFrame frame)
    {
        if (frame.IsRaft)
        {
            _context.System.EventStream.Publish(new RaftMessageDropped(_member));
        }

        if (frame.IsForward)
        {
            _context.System.EventStream.Publish(UnsentForwards.Read(frame));
        }
    }

    private void DropHeld()
    {
        while (_held.TryDequeue(out var frame))
        {
            Drop(frame);
        }
    }

    // An incoming connection is not used before it has carried something, because its dialer may discard it as a duplicate.
    private void Select()
    {
        var best = _connections.FindLast(static connection => connection.IsResponsive)
            ?? _connections.FindLast(static connection => connection.IsConfirmed);
        if (best is not null && _current is null)
        {
            _context.Links.Opened(_member);
            while (_held.TryDequeue(out var frame))
            {
                best.TrySend(frame);
            }
        }

        _current = best;
    }

    private bool IsHealthy(PeerConnection connection)
        => connection is { IsResponsive: true, IsInDoubt: false } && !_connections.Exists(connection.PredatesFaultOf);

    private void BackOff()
    {
        _dialAt = Now + _backoff;
        _backoff = TimeSpan.FromTicks(Math.Clamp(2 * _backoff.Ticks, BackoffMin.Ticks, BackoffMax.Ticks));
        Wake();
    }

    private void Wake()
    {
        Monitor.Pulse(_gate);
        if (!_isRunning)
        {
            _isRunning = true;
            Volatile.Write(ref _tickedAt, Clock.GetTimestamp());
            new Thread(Supervise) { IsBackground = true, Name = "peer-session" }.UnsafeStart();
        }
    }

    private void Supervise()
    {
        lock (_gate)
        {
            var tickAt = Now + TickInterval;
            while (!_isStopped && (_wantedTicks > 0 || _connections.Count > 0))
            {
                var now = Now;
                if (now >= tickAt)
                {
                    tickAt = now + TickInterval;
                    _ticks++;
                    InlineExecutor.OpenForConsensus();
                    Tick();
                    RunTurnsUnlocked();
                    continue;
                }

                var needsDial = _wantedTicks > 0 && !_connections.Exists(IsHealthy) && _dials < DialsMax;
                if (needsDial && now >= _dialAt)
                {
                    Dial(now);
                }

                var wakeAt = needsDial && _dialAt < tickAt ? _dialAt : tickAt;
                Monitor.Wait(_gate, (int)Math.Ceiling((wakeAt - now).TotalMilliseconds));
            }

            DropHeld();
            _isRunning = false;
        }
    }

    private void RunTurnsUnlocked()
    {
        Monitor.Exit(_gate);
        try
        {
            InlineExecutor.Run();
        }
        finally
        {
            Monitor.Enter(_gate);
        }
    }

    private void Tick()
    {
        // A lost update only ends the dialing one message early or late.
        _wantedTicks = Math.Max(_wantedTicks - 1, 0);
        var (tickedAt, wasPaused) = (Clock.GetTimestamp(), WasPaused);
        _connections.ForEach(connection => connection.Tick(wasPaused));
        Volatile.Write(ref _tickedAt, tickedAt);
        if (_connections.Count(static connection => connection.IsConfirmed) > ConnectionsMax)
        {
            _connections.Find(static connection => connection.IsConfirmed)!.Close("newer connections have replaced it");
        }

        Select();
        if (_connections.Exists(IsHealthy))
        {
            (_backoff, _dialAt) = (TimeSpan.Zero, TimeSpan.Zero);
        }
    }

    private void Dial(TimeSpan now)
    {
        // Stale messages are of no use to a peer that has been unreachable for a whole attempt.
        if (_dials > 0 && now - _dialedAt >= DialTicks * TickInterval)
        {
            DropHeld();
        }

        _dials++;
        _dialAt = now + (_isFirstDial ? FirstDialWait : DialTicks * TickInterval);
        (_dialedAt, _isFirstDial) = (now, false);
        _context.Dialer.Start(_member, isQuery: false, link => Serve(link, isOutgoing: true), Dialed);
    }

    private void Dialed(DialResult result)
    {
        lock (_gate)
        {
            _dials--;
            if (result.HasConnected || _isStopped || _current is not null)
            {
                return;
            }

            BackOff();
            if (result.Failure is { } failure)
            {
                DropHeld();
                _context.Links.Failed(_member, failure);
                var inUse = failure.IndexOf(PeerLinkLog.MemberIdInUse, StringComparison.Ordinal);
                var down = new PeerDown(_member, result.HasRefused) { IsPortClosed = result.IsPortClosed };
                _context.System.EventStream.Publish(inUse < 0 ? down : new MemberIdInUse(_member, failure[inUse..]));
            }
        }
    }
}

/// <summary>Published by the transport for each Raft message that it could not send.</summary>
internal sealed record RaftMessageDropped(MemberId To);
