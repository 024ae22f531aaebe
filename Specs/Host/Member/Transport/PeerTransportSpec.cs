using System.Collections.Immutable;
using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using ActorEtcd.Host.Member.Transport;
using ActorEtcd.Log;
using ActorEtcd.Members;
using ActorEtcd.Raft;
using ActorEtcd.Specs.Host.Support;
using ActorEtcd.Specs.Support;
using Akka.Actor;
using Xunit;
using EtcdMember = ActorEtcd.Members.Member;

namespace ActorEtcd.Specs.Host.Member.Transport;

/// <summary>Two members' systems in this process, over real sockets.</summary>
public sealed class PeerTransportSpec : IAsyncLifetime
{
    private const string Loopback = "127.0.0.1";

    private static readonly TimeSpan WaitTimeout = TimeSpan.FromSeconds(60);

    private readonly EtcdMember _one = PeerSystem.NewMember(1);
    private readonly EtcdMember _two = PeerSystem.NewMember(2);
    private readonly List<PeerEnd> _ends = [];

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync()
    {
        foreach (var end in _ends)
        {
            await end.DisposeAsync();
        }
    }

    [Fact]
    public async Task Member_is_reached_at_another_of_its_urls_when_no_peer_responds_at_the_first()
    {
        var two = Start(_two);
        string[] urls = [$"http://{Loopback}:{FreePorts.Next()}", $"https://{Loopback}:{FreePorts.Next()}", .. _two.PeerUrls];

        await Start(_one, BookOf(_two with { PeerUrls = [.. urls] })).ReachAsync(two);
    }

    [Theory]
    [InlineData(Loopback, "localhost")]
    [InlineData("::1", "localhost")]
    [InlineData("::1", "[::1]")]
    public async Task Member_is_reached_by_name_and_by_ipv6_address(string listens, string host)
    {
        var address = IPAddress.Parse(listens);
        var isKnown = Dns.GetHostAddresses(host.Trim('[', ']')).Contains(address);
        if (!isKnown || (address.AddressFamily == AddressFamily.InterNetworkV6 && !Socket.OSSupportsIPv6))
        {
            // Not every machine has IPv6 or resolves "localhost" to an IPv6 address.
            return;
        }

        var port = FreePorts.Next();
        var two = Start(new PeerTransportSetup
        {
            Self = _two.Id,
            ClusterId = PeerSystem.ClusterId,
            Peers = BookOf(_one),
            Listen = [new PeerListenEndPoint(new IPEndPoint(address, port), IsTls: false)],
        });

        await Start(_one, BookOf(_two with { PeerUrls = [$"http://{host}:{port}"] })).ReachAsync(two);
    }

    [Fact]
    public async Task Member_that_moved_is_reached_at_its_new_place()
    {
        var book = BookOf(_two);
        var one = Start(_one, book);
        var two = Start(_two);
        await one.ReachAsync(two);
        await two.DisposeAsync();

        var moved = _two with { PeerUrls = PeerSystem.NewMember(2).PeerUrls };
        book.Follow(MemberTable.Of(PeerSystem.ClusterId, [moved]));
        await one.ReachAsync(Start(moved));
    }

    [Fact]
    public async Task Silent_connection_is_closed()
    {
        using var wire = new TcpProxy(new Uri(_two.PeerUrls[0]).Port);
        var two = Start(_two);
        var one = Start(_one, BookOf(_two with { PeerUrls = [$"http://{Loopback}:{wire.Port}"] }));
        await one.ReachAsync(two);

        var start = Stopwatch.GetTimestamp();
        wire.Freeze();
        await one.WarnsAsync("lost TCP streaming connection with remote peer 2");

        // Five seconds plus slack for a busy machine. The TCP timeout would take two minutes.
        Assert.InRange(Stopwatch.GetElapsedTime(start).TotalSeconds, 0, 15);
        wire.Cut();
        wire.Heal();
        await one.ReachAsync(two);
    }

    [Theory]
    [InlineData("16030100F4010000F0", "it speaks TLS")]
    [InlineData("0C0000000A0A0802", "plain Akka.Remote")]
    [InlineData("DEADBEEF00000000", "it begins with DEADBEEF")]
    [InlineData("AE5052FF0000000000000000000000000000000000000000000000000000000000000000", "unknown handshake version")]
    public async Task Connection_that_is_not_from_a_member_is_logged_once_and_the_others_go_on(string bytes, string warning)
    {
        var two = Start(_two);
        for (var call = 0; call < 3; call++)
        {
            using var stranger = Connect();
            await stranger.SendAsync(Convert.FromHexString(bytes));
            await EndAsync(stranger);
        }

        await two.WarnsAsync(warning);
        await Start(_one, BookOf(_two)).ReachAsync(two);
        Assert.Single(two.Warnings, line => line.Contains(warning, StringComparison.Ordinal));
    }

    [Fact]
    public async Task Silent_connections_are_closed_and_block_no_peer()
    {
        var two = Start(_two, config: "akka.remote.etcd { handshake-timeout = 500ms, handshakes-max = 4 }");
        Socket[] silent = [.. Enumerable.Range(0, 8).Select(_ => Connect())];
        foreach (var stranger in silent)
        {
            await EndAsync(stranger);
            stranger.Dispose();
        }

        await Start(_one, BookOf(_two)).ReachAsync(two);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Member_that_declined_while_undecided_is_reached_whether_it_dials_or_not(bool comes)
    {
        using var listener = new TcpListener(IPAddress.Loopback, new Uri(_one.PeerUrls[0]).Port);
        listener.Start();
        var two = Start(
            _two, BookOf(_one), config: $"akka.remote {{ handshake-timeout = 10m, etcd.handshake-timeout = {(comes ? "1m" : "500ms")} }}");
        Tell(two, _one);
        using (var caller = new NetworkStream(await listener.AcceptSocketAsync().WaitAsync(WaitTimeout), ownsSocket: true))
        {
            await caller.ReadExactlyAsync(new byte[HandshakeRequest.Size]);
            await caller.WriteAsync(HandshakeResponse.Undecided.ToBytes());
            await EndAsync(caller.Socket);
        }

        listener.Stop();
        var one = Start(_one, BookOf(_two));
        if (comes)
        {
            await one.ReachAsync(two);
        }

        await two.ReachAsync(one);
    }

    [Fact]
    public async Task Member_is_reached_at_its_third_url_while_the_first_two_hang()
    {
        var two = Start(_two);
        using var first = new TcpProxy(new Uri(_two.PeerUrls[0]).Port) { Mode = TcpProxyMode.Hang };
        using var second = new TcpProxy(new Uri(_two.PeerUrls[0]).Port) { Mode = TcpProxyMode.Hang };
        var book = BookOf(_two with { PeerUrls = [first.Url, second.Url, .. _two.PeerUrls] });

        await Start(_one, book, "akka.remote.etcd.handshake-timeout = 10m").ReachAsync(two);
    }

    [Fact]
    public async Task Members_reconnect_after_Akka_has_ended_their_associations()
    {
        // The failure detector ends associations on demand, as after a long pause of the process.
        const string Failing = """
            akka.remote.transport-failure-detector {
              implementation-class = "ActorEtcd.Specs.Host.Member.Transport.SwitchedFailureDetector, ActorEtcd.Specs.Host"
              heartbeat-interval = 20ms
            }
            """;
        var two = Start(_two, BookOf(_one), Failing);
        var one = Start(_one, BookOf(_two), Failing);
        for (var round = 0; round < SpecEnvironment.Length(brief: 5, full: 100); round++)
        {
            var failures = SwitchedFailureDetector.Fail(times: 1 + (round % 4));
            await Poll.UntilAsync("the associations to fail", WaitTimeout, () =>
            {
                Tell(one, _two);
                Tell(two, _one);
                return Task.FromResult(failures());
            });
            await Task.WhenAll(one.ReachAsync(two), two.ReachAsync(one));
        }
    }

    [Fact]
    public async Task Peer_whose_process_ends_is_reported_down()
    {
        var two = Start(_two);
        var one = Start(_one, BookOf(_two));
        await one.ReachAsync(two);
        using var reports = Inbox.Create(one.System);
        one.System.EventStream.Subscribe(reports.Receiver, typeof(PeerDown));

        await two.DisposeAsync();
        Tell(one, _two);

        // A dial can still reach the listener while that closes.
        PeerDown report;
        do
        {
            report = Assert.IsType<PeerDown>(await reports.ReceiveAsync(WaitTimeout));
            Assert.Equal((_two.Id, false), (report.Member, report.IsStranger));
        }
        while (!report.IsPortClosed);
    }

    [Fact]
    public async Task Peer_whose_address_serves_another_member_is_reported_as_a_stranger()
    {
        _ = Start(_two);
        var three = PeerSystem.NewMember(3) with { PeerUrls = _two.PeerUrls };
        var one = Start(_one, BookOf(three));
        using var reports = Inbox.Create(one.System);
        one.System.EventStream.Subscribe(reports.Receiver, typeof(PeerDown));

        Tell(one, three);

        Assert.Equal(new PeerDown(three.Id, IsStranger: true), await reports.ReceiveAsync(WaitTimeout));
    }

    [Fact]
    public async Task Messages_are_received_while_an_actor_holds_the_reading_thread()
    {
        const string Relayed = """akka.remote.default-remote-dispatcher.executor = "ActorEtcd.Dispatch.ConsensusExecutorConfigurator, ActorEtcd.Core" """;
        using var port = new TcpProxy(new Uri(_two.PeerUrls[0]).Port);
        var two = Start(_two, config: Relayed);
        var one = Start(_one, BookOf(_two with { PeerUrls = [port.Url] }), Relayed);
        await one.ReachAsync(two);

        // Only the open connection can deliver now.
        port.Mode = TcpProxyMode.Refuse;

        using (await two.HoldReadingThreadAsync(one))
        {
            await one.ReachAsync(two);
        }
    }

    [Fact]
    public async Task Member_of_another_cluster_and_one_that_means_another_member_are_refused()
    {
        var two = Start(_two);
        var stranger = Start(new PeerTransportSetup { Self = _one.Id, ClusterId = 8, Peers = BookOf(_two), Listen = [] });
        stranger.ActorOf(two).Tell(new PeerMessage.CommitNotice(_one.Id, _two.Id, 1, 1));
        await two.WarnsAsync("cluster ID mismatch");
        await stranger.WarnsAsync("cluster ID mismatch");

        var three = PeerSystem.NewMember(3) with { PeerUrls = _two.PeerUrls };
        var mistaken = Start(_one, BookOf(three));
        Tell(mistaken, three);
        await mistaken.WarnsAsync("member ID mismatch");
        Assert.False(two.Heard.TryRead(out _));
    }

    [Fact]
    public async Task Only_messages_of_members_to_the_actors_of_a_node_come_through()
    {
        var two = Start(_two, BookOf(_one));
        var one = Start(_one, BookOf(_two));
        await one.ReachAsync(two);
        using var other = new OtherActor(two.System);

        var foreign = new PeerMessage.CommitNotice(_one.Id, _two.Id, 1, 1);
        one.ActorOf(two, MemberAddresses.RootPath).Tell(PoisonPill.Instance);
        one.ActorOf(two).Tell(PoisonPill.Instance);
        one.ActorOf(two).Tell("text");
        one.ActorOf(two).Tell(new Identify(1));
        one.ActorOf(two, OtherActor.Path).Tell(foreign);
        one.ActorOf(two, MemberAddresses.RootPath + "/.." + OtherActor.Path["/user".Length..]).Tell(foreign);
        one.System.ActorSelection(one.ActorOf(two).Path).Tell(foreign);
        one.System.ActorSelection(one.ActorOf(two).Path).Tell(PoisonPill.Instance);
        ((IInternalActorRef)one.ActorOf(two)).Stop();
        ((IInternalActorRef)one.ActorOf(two)).Suspend();

        // A connection preserves order, so all earlier messages arrive before this one.
        await one.ReachAsync(two);
        Assert.False(other.IsReached);
        Assert.False(two.Root.IsNobody());
        await two.WarnsAsync("not part of the peer protocol");
    }

    [Fact]
    public async Task Heartbeat_overtakes_large_entries_on_a_slow_link()
    {
        var two = Start(_two, BookOf(_one));
        var one = Start(_one, BookOf(_two), "akka.remote.etcd.bytes-per-second-max = 500000b");
        await one.ReachAsync(two);

        var entry = new LogEntry(1, 1, EntryKind.Command, new byte[2_000_000]);
        one.ActorOf(two).Tell(new PeerMessage.AppendEntries(_one.Id, _two.Id, 1, 0, 0, 0, [entry]));
        one.ActorOf(two).Tell(new PeerMessage.CommitNotice(_one.Id, _two.Id, 1, 1));
        one.ActorOf(two).Tell(new PeerMessage.Heartbeat(_one.Id, _two.Id, 1, 0, 0, 0));

        using var deadline = new CancellationTokenSource(WaitTimeout);
        Assert.IsType<PeerMessage.Heartbeat>(await two.Heard.ReadAsync(deadline.Token));
        Assert.IsType<PeerMessage.AppendEntries>(await two.Heard.ReadAsync(deadline.Token));
        Assert.IsType<PeerMessage.CommitNotice>(await two.Heard.ReadAsync(deadline.Token));
    }

    [Theory]
    [InlineData("")]
    [InlineData("akka.remote.etcd.applied-adapters = [gremlin]")]
    [InlineData("akka.actor.serialize-messages = on")]
    public async Task Entries_of_any_size_arrive_whole_and_in_order(string config)
    {
        var two = Start(_two, BookOf(_one), config);
        var one = Start(_one, BookOf(_two), config);
        await one.ReachAsync(two);
        int[] sizes = [0, 1, 16_000, 16_384, 40_000, 3_000_000, 10, 33_000];

        foreach (var size in sizes)
        {
            one.ActorOf(two).Tell(AppendOf(size));
        }

        using var deadline = new CancellationTokenSource(WaitTimeout);
        foreach (var size in sizes)
        {
            var append = Assert.IsType<PeerMessage.AppendEntries>(await two.Heard.ReadAsync(deadline.Token));
            Assert.Equal(AppendOf(size).Entries.Single().Data.ToArray(), append.Entries.Single().Data.ToArray());
        }
    }

    [Fact]
    public async Task Message_over_the_frame_limit_is_dropped_and_the_others_are_delivered()
    {
        var two = Start(_two, BookOf(_one));
        var one = Start(_one, BookOf(_two), "akka.remote.etcd.frame-bytes-max = 100000b");
        await one.ReachAsync(two);

        one.ActorOf(two).Tell(AppendOf(100_000));
        one.ActorOf(two).Tell(AppendOf(99_000));

        using var deadline = new CancellationTokenSource(WaitTimeout);
        var append = Assert.IsType<PeerMessage.AppendEntries>(await two.Heard.ReadAsync(deadline.Token));
        Assert.Equal(99_000, append.Entries.Single().Data.Length);
    }

    private PeerMessage.AppendEntries AppendOf(int size)
    {
        var data = new byte[size];
        new Random(size).NextBytes(data);
        return new PeerMessage.AppendEntries(_one.Id, _two.Id, 1, 0, 0, 0, [new LogEntry(1, 1, EntryKind.Command, data)]);
    }

    private static void Tell(PeerEnd from, EtcdMember to) => ((ExtendedActorSystem)from.System).Provider
        .ResolveActorRef(MemberAddresses.In(from.System).PathOf(to.Id, "raft"))
        .Tell(new PeerMessage.CommitNotice(from.Id, to.Id, 1, 1));

    private static PeerBook BookOf(params EtcdMember[] members) => new(MemberTable.Of(PeerSystem.ClusterId, members));

    private PeerEnd Start(EtcdMember member, PeerBook? peers = null, string config = "")
        => Start(PeerSystem.SetupOf(member, peers ?? BookOf()), config);

    private PeerEnd Start(PeerTransportSetup setup, string config = "")
    {
        var end = new PeerEnd(setup, config);
        _ends.Add(end);
        return end;
    }

    private Socket Connect()
    {
        var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        socket.Connect(IPAddress.Loopback, new Uri(_two.PeerUrls[0]).Port);
        return socket;
    }

    /// <summary>Waits until the peer closes the connection.</summary>
    private static async Task EndAsync(Socket socket)
    {
        using var deadline = new CancellationTokenSource(WaitTimeout);
        try
        {
            while (await socket.ReceiveAsync(new byte[256], deadline.Token) > 0)
            {
            }
        }
        catch (SocketException reset) when (reset.SocketErrorCode == SocketError.ConnectionReset)
        {
        }
    }

    /// <summary>An application actor in the node's actor system.</summary>
    private sealed class OtherActor : IDisposable
    {
        public const string Path = "/user/other";

        private readonly IActorRef _actor;
        private readonly TaskCompletionSource _reached = new();

        public OtherActor(ActorSystem system) => _actor = system.ActorOf(Props.Create(() => new Recorder(_reached)), "other");

        public bool IsReached => _reached.Task.IsCompleted;

        public void Dispose() => _actor.Tell(PoisonPill.Instance);

        private sealed class Recorder(TaskCompletionSource reached) : UntypedActor
        {
            protected override void OnReceive(object message) => reached.TrySetResult();
        }
    }
}
