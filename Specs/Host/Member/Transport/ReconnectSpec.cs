using System.Diagnostics;
using ActorEtcd.Members;
using ActorEtcd.Raft;
using ActorEtcd.Specs.Host.Support;
using ActorEtcd.Specs.Support;
using Akka.Actor;
using Xunit;
using Xunit.Abstractions;

namespace ActorEtcd.Specs.Host.Member.Transport;

/// <summary>Connection set-up between two members under seeded schedules of faults, over real sockets.</summary>
public sealed class ReconnectSpec(ITestOutputHelper output)
{
    /// <summary>Longer than the spec waits, so reconnecting cannot rely on a handshake timeout or on a gate expiring.</summary>
    private const string NoTimeouts = """
        akka.remote {
          etcd.handshake-timeout = 10m
          retry-gate-closed-for = 10m
          transport-failure-detector.acceptable-heartbeat-pause = 10m
        }
        """;

    private static readonly int Rounds = SpecEnvironment.Length(brief: 2, full: 25);

    [Fact]
    public async Task Members_after_any_faults_reconnect_once_either_can_dial_the_other()
    {
        var seed = SpecEnvironment.NextSeed();
        output.WriteLine($"seed {seed}");
        var random = new Random(seed);
        for (var round = 0; round < Rounds; round++)
        {
            await using var one = new Side(1);
            await using var two = new Side(2);
            Side[] sides = [one, two];
            one.Start(two);
            two.Start(one);
            await one.End.ReachAsync(two.End);
            for (var fault = 0; fault < 4; fault++)
            {
                await InjectAsync(random, sides);
            }

            // Only one direction heals, and only for new connections.
            sides[random.Next(2)].Port.Mode = TcpProxyMode.Forward;
            var start = Stopwatch.GetTimestamp();
            await Task.WhenAll(one.End.ReachAsync(two.End), two.End.ReachAsync(one.End));
            output.WriteLine($"reconnected in {Stopwatch.GetElapsedTime(start).TotalMilliseconds:F0} ms");
        }
    }

    [Fact]
    public async Task Members_whose_crossed_connections_each_lose_a_direction_dial_before_these_time_out()
    {
        await using var one = new Side(1);
        await using var two = new Side(2);
        one.Port.Freeze();
        two.Port.Freeze();
        one.Start(two);
        two.Start(one);
        var reached = Task.WhenAll(one.End.ReachAsync(two.End), two.End.ReachAsync(one.End));
        await Poll.UntilAsync("both to dial", TimeSpan.FromSeconds(60), () => Task.FromResult(one.Port.Accepted > 0 && two.Port.Accepted > 0));
        one.Port.Heal();
        two.Port.Heal();
        await reached;

        // Each member normally sends on the connection that it dialed, which completed last.
        one.Port.MuteClients();
        two.Port.MuteClients();
        await Task.WhenAll(one.End.ReachAsync(two.End), two.End.ReachAsync(one.End));

        Assert.DoesNotContain(one.End.Warnings.Concat(two.End.Warnings), static line => line.Contains("nothing was received", StringComparison.Ordinal));
    }

    private static async Task InjectAsync(Random random, Side[] sides)
    {
        foreach (var side in sides)
        {
            side.Port.Mode = (TcpProxyMode)random.Next(3);
            side.Port.Break(resetsClient: random.Next(2) == 0, resetsServer: random.Next(2) == 0);
        }

        var victim = random.Next(2);
        switch (random.Next(6))
        {
            case 0:
                await sides[victim].End.DisposeAsync();
                sides[victim].Start(sides[1 - victim]);
                break;
            case 1:
                sides[victim].Move(sides[1 - victim]);
                break;
            default:
                break;
        }

        // Both members keep sending during the fault, so their dials cross.
        using var traffic = new PeriodicTimer(TimeSpan.FromMilliseconds(50));
        for (var ticks = random.Next(1, 30); ticks > 0; ticks--)
        {
            sides[0].End.ActorOf(sides[1].End).Tell(new PeerMessage.CommitNotice(sides[0].End.Id, sides[1].End.Id, 2, 0));
            sides[1].End.ActorOf(sides[0].End).Tell(new PeerMessage.CommitNotice(sides[1].End.Id, sides[0].End.Id, 2, 0));
            await traffic.WaitForNextTickAsync();
        }
    }

    /// <summary>A member behind a faulty port.</summary>
    private sealed class Side : IAsyncDisposable
    {
        private readonly ActorEtcd.Members.Member _member;
        private readonly List<TcpProxy> _ports = [];

        public Side(ulong id)
        {
            _member = PeerSystem.NewMember(id);
            AddPort();
        }

        public TcpProxy Port => _ports[^1];

        public PeerEnd End { get; private set; } = null!;

        private MemberTable Advertised => MemberTable.Of(PeerSystem.ClusterId, [_member with { PeerUrls = [Port.Url] }]);

        public void Start(Side other) => End = new PeerEnd(PeerSystem.SetupOf(_member, new PeerBook(other.Advertised)), NoTimeouts);

        /// <summary>A membership change gives this member another peer URL.</summary>
        public void Move(Side other)
        {
            Port.Mode = TcpProxyMode.Hang;
            AddPort();
            other.End.Peer.Setup.Peers.Follow(Advertised);
        }

        public async ValueTask DisposeAsync()
        {
            await End.DisposeAsync();
            _ports.ForEach(static port => port.Dispose());
        }

        private void AddPort() => _ports.Add(new TcpProxy(new Uri(_member.PeerUrls[0]).Port));
    }
}
