using System.Diagnostics;
using ActorEtcd.Log;
using ActorEtcd.Members;
using ActorEtcd.Raft;
using ActorEtcd.Specs.Host.Support;
using Akka.Actor;
using Akka.Remote.Transport;
using Xunit;

namespace ActorEtcd.Specs.Host.Member.Transport;

/// <summary>Akka.Remote's fault injection adapter <c>trttl</c> on top of the peer transport.</summary>
public sealed class ThrottlerSpec : IAsyncLifetime
{
    /// <summary>The connection must survive dropped heartbeats until the link is healed.</summary>
    private const string Config = """
        akka.remote {
          etcd.applied-adapters = [trttl]
          transport-failure-detector.acceptable-heartbeat-pause = 60s
        }
        """;

    private static readonly TimeSpan Silence = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan WaitTimeout = TimeSpan.FromSeconds(60);

    private readonly PeerEnd[] _ends;
    private long _number;

    public ThrottlerSpec()
    {
        ActorEtcd.Members.Member[] members = [PeerSystem.NewMember(1), PeerSystem.NewMember(2)];
        var book = new PeerBook(MemberTable.Of(PeerSystem.ClusterId, members));
        _ends = [.. members.Select(member => new PeerEnd(PeerSystem.SetupOf(member, book), Config))];
    }

    private PeerEnd One => _ends[0];

    private PeerEnd Two => _ends[1];

    public async Task InitializeAsync()
    {
        await One.ReachAsync(Two);
        await Two.ReachAsync(One);
    }

    public async Task DisposeAsync()
    {
        await One.DisposeAsync();
        await Two.DisposeAsync();
    }

    [Theory]
    [InlineData(ThrottleTransportAdapter.Direction.Send)]
    [InlineData(ThrottleTransportAdapter.Direction.Receive)]
    public async Task Black_hole_swallows_one_direction_and_lets_the_other_be(ThrottleTransportAdapter.Direction direction)
    {
        var (from, to) = direction == ThrottleTransportAdapter.Direction.Send ? (One, Two) : (Two, One);
        await One.Peer.ThrottleAsync(Two.Id, direction, Blackhole.Instance);
        Tell(from, to);
        using var silence = new CancellationTokenSource(Silence);
        await Assert.ThrowsAnyAsync<OperationCanceledException>(async () => await to.Heard.ReadAsync(silence.Token));
        await to.ReachAsync(from);

        await One.Peer.HealAsync(Two.Peer);
        await from.ReachAsync(to);
    }

    [Fact]
    public async Task Message_waits_until_the_link_has_carried_the_one_before_it()
    {
        await One.Peer.ThrottleAsync(Two.Id, ThrottleTransportAdapter.Direction.Send, new LinkRate(bytesPerSecond: 200_000));
        var start = Stopwatch.GetTimestamp();
        One.ActorOf(Two).Tell(new PeerMessage.AppendEntries(One.Id, Two.Id, 1, 0, 0, 0, [new LogEntry(1, 1, EntryKind.Command, new byte[100_000])]));
        var last = Tell(One, Two);
        using var deadline = new CancellationTokenSource(WaitTimeout);
        Assert.IsType<PeerMessage.AppendEntries>(await Two.Heard.ReadAsync(deadline.Token));
        Assert.Equal(last, await Two.Heard.ReadAsync(deadline.Token));
        Assert.InRange(Stopwatch.GetElapsedTime(start), TimeSpan.FromSeconds(0.3), WaitTimeout);
    }

    private PeerMessage Tell(PeerEnd from, PeerEnd to)
    {
        var message = new PeerMessage.CommitNotice(from.Id, to.Id, Term: 2, ++_number);
        from.ActorOf(to).Tell(message);
        return message;
    }
}
