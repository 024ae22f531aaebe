using System.Diagnostics.CodeAnalysis;
using System.Net;
using System.Net.Sockets;
using ActorEtcd.Host.Member.Transport;
using ActorEtcd.Members;
using ActorEtcd.Specs.Host.Support;
using ActorEtcd.Specs.Support;
using Akka.Actor;
using Microsoft.Extensions.Time.Testing;
using Xunit;

namespace ActorEtcd.Specs.Host.Member.Transport;

/// <summary>One session over a longer time. Its dials hang, and the spec hands it its connections.</summary>
[SuppressMessage("Reliability", "CA1001", Justification = "xunit calls DisposeAsync.")]
public sealed class PeerSessionTickSpec : IAsyncLifetime
{
    private static readonly TimeSpan WaitTimeout = TimeSpan.FromSeconds(60);
    private static readonly TimeSpan Second = TimeSpan.FromSeconds(1);
    private static readonly MemberId Peer = new(2);
    private static readonly PeerFrame Frame = new(new byte[999], default) { IsRaft = true };

    private readonly SessionClock _clock = new();
    private readonly TcpProxy _port = new(FreePorts.Next()) { Mode = TcpProxyMode.Hang };
    private readonly PeerEnd _end;
    private readonly PeerSession _session;

    public PeerSessionTickSpec()
    {
        var book = new PeerBook(MemberTable.Of(PeerSystem.ClusterId, [new(Peer, "m2", [_port.Url], [])]));
        var setup = new PeerTransportSetup
        {
            Self = new MemberId(1),
            ClusterId = PeerSystem.ClusterId,
            Peers = book,
            Listen = PeerSystem.SetupOf(PeerSystem.NewMember(1), book).Listen,
            Clock = _clock,
        };
        _end = new PeerEnd(setup, "akka.remote.etcd.handshake-timeout = 10m");
        var system = (ExtendedActorSystem)_end.System;
        var settings = PeerTransportSettings.From(system.Settings.Config.GetConfig("akka.remote.etcd"));
        _session = new PeerSession(Peer, new PeerContext(system, setup, settings, system.Log));
    }

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync()
    {
        _session.Stop();
        _port.Dispose();
        await _end.DisposeAsync();
    }

    [Fact]
    public async Task Peer_is_dialed_again_however_many_dials_have_failed()
    {
        using var reports = Subscribe<PeerDown>();
        _port.Mode = TcpProxyMode.Refuse;
        for (var dial = 0; dial < 20; dial++)
        {
            _clock.Advance(Second);
            _session.Send(Frame);
            Assert.IsType<PeerDown>(await reports.ReceiveAsync(WaitTimeout));
        }
    }

    [Fact]
    public async Task Session_that_has_ended_reports_its_held_message_and_dials_for_the_next()
    {
        using var reports = Subscribe<RaftMessageDropped>();
        _session.Send(Frame);
        await UntilDialsAsync(1);
        _session.Disconnect();
        Assert.Equal(new RaftMessageDropped(Peer), await reports.ReceiveAsync(WaitTimeout));
        _clock.Advance(Second);

        _session.Send(Frame);

        await UntilDialsAsync(2);
    }

    [Fact]
    public async Task Dial_that_hangs_is_not_joined_by_another_within_half_a_second()
    {
        _session.Send(Frame);
        await UntilDialsAsync(1);

        await _clock.TickAsync(Second / 2);

        Assert.Equal(1, _port.Accepted);
    }

    [Fact]
    public async Task Peer_with_a_healthy_connection_is_not_dialed()
    {
        using var peer = Connect(isOutgoing: true);
        _session.Send(Frame);

        await _clock.TickAsync(Second / 2);

        Assert.Equal(0, _port.Accepted);
    }

    [Fact]
    public async Task Messages_move_from_a_silent_connection_to_an_older_one_although_no_dial_succeeds()
    {
        using var older = Connect(isOutgoing: false);
        older.WriteByte(0);
        _session.Send(Frame);
        Receive(older, static frame => frame.Length == Frame.Length);
        using var newer = Connect(isOutgoing: true);

        for (var second = 0; second < 6; second++)
        {
            older.WriteByte(0);
            await _clock.TickAsync(Second);
        }

        _session.Send(Frame);

        Receive(older, static frame => frame.Length == Frame.Length);
    }

    [Fact]
    public void Write_to_a_tls_stream_that_is_being_disposed_only_closes_the_connection()
    {
        using var peer = Connect(isOutgoing: true, static socket => new HalfDisposedStream(socket));

        _session.Send(Frame);

        Assert.InRange(Copy(peer), 0, Frame.Length - 1);

        static long Copy(Stream stream)
        {
            using var rest = new MemoryStream();
            stream.CopyTo(rest);
            return rest.Length;
        }
    }

    private static void Receive(Stream peer, Func<PeerFrame, bool> isAwaited)
    {
        var inbox = new PeerInbox(Frame.Length);
        for (PeerFrame? frame; (frame = inbox.Next()) is null || !isAwaited(frame.Value);)
        {
            Assert.True(frame is not null || inbox.Receive(peer), "the connection has closed");
        }
    }

    private Inbox Subscribe<T>()
    {
        var reports = Inbox.Create(_end.System);
        _end.System.EventStream.Subscribe(reports.Receiver, typeof(T));
        return reports;
    }

    private Task UntilDialsAsync(int count)
        => Poll.UntilAsync($"dial {count}", WaitTimeout, () => Task.FromResult(_port.Accepted >= count));

    /// <returns>The peer's end, once the session has adopted the connection.</returns>
    private NetworkStream Connect(bool isOutgoing, Func<Socket, Stream>? open = null)
    {
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        var own = new Socket(SocketType.Stream, ProtocolType.Tcp);
        own.Connect(listener.LocalEndpoint);
        var link = new PeerLink(own, open?.Invoke(own) ?? new NetworkStream(own));
        new Thread(() => _session.Serve(link, isOutgoing)) { IsBackground = true }.Start();
        var peer = new NetworkStream(listener.AcceptSocket(), ownsSocket: true);
        peer.ReadTimeout = (int)WaitTimeout.TotalMilliseconds;
        Receive(peer, static _ => true);
        return peer;
    }

    private sealed class HalfDisposedStream(Socket socket) : NetworkStream(socket)
    {
        public override void Write(ReadOnlySpan<byte> buffer)
            => base.Write(buffer.Length < Frame.Length ? buffer : throw new InvalidOperationException());
    }

    /// <summary>The session takes one long step for a pause. So time passes in short ones, as it looks.</summary>
    private sealed class SessionClock : FakeTimeProvider
    {
        /// <summary>More than the last two ticks take, so the session has also dialed if due, and waited.</summary>
        private const int IdleLooks = 7;

        private static readonly TimeSpan Step = TimeSpan.FromMilliseconds(100);

        private int _steps = -IdleLooks;

        public Task TickAsync(TimeSpan time)
        {
            Volatile.Write(ref _steps, (int)(time / Step));
            return Poll.UntilAsync(
                "the ticks", WaitTimeout, () => Task.FromResult(Volatile.Read(ref _steps) <= -IdleLooks));
        }

        public override long GetTimestamp()
        {
            if (Thread.CurrentThread.Name == "peer-session" && Interlocked.Decrement(ref _steps) >= 0)
            {
                Advance(Step);
            }

            return base.GetTimestamp();
        }
    }
}
