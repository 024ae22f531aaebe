using ActorEtcd.Host.Member.Transport;
using Xunit;

namespace ActorEtcd.Specs.Host.Member.Transport;

public sealed class PeerOutboxSpec
{
    private static readonly PeerFrame Renewal = new(new byte[7], default) { IsRenewal = true };

    private readonly PeerOutbox _outbox = new(bytesMax: 1 << 20);

    [Fact]
    public void Renewal_behind_entries_is_sent_first()
    {
        Assert.True(_outbox.TryAdd(new PeerFrame(new byte[100], default)) && _outbox.TryAdd(Renewal));
        var sent = new byte[1000];
        _outbox.Fill(sent);
        Assert.Equal(Renewal.Length, PeerFrames.ReadHeader(sent).Frame);
    }

    [Fact]
    public void Renewals_in_a_burst_leave_room_for_heartbeats()
    {
        Assert.All(Enumerable.Range(0, 50_000), _ => Assert.True(_outbox.TryAdd(Renewal)));
        Assert.True(_outbox.TryAdd(new PeerFrame(new byte[1], default) { IsUrgent = true }));
    }
}
