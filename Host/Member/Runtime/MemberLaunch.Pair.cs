using ActorEtcd.Client;
using ActorEtcd.Host.Member.Arbiter;
using ActorEtcd.Host.Member.Transport;
using ActorEtcd.Raft.Arbiter;
using Akka.Event;

namespace ActorEtcd.Host.Member.Runtime;

/// <content>What a member of a pair with an arbiter adds to its start and to its stop.</content>
internal sealed partial class MemberLaunch
{
    private static readonly TimeSpan ReadmitTimeout = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan ReadmitPollInterval = TimeSpan.FromMilliseconds(20);

    /// <summary>Two stops that begin within this time count as simultaneous.</summary>
    private static readonly TimeSpan StopSkew = TimeSpan.FromSeconds(1);

    private LoneStart? LoneStartOf(ActorEtcd.Members.Member? self) =>
        self is null ? null : new(member.Settings.Startup, self, member.Settings.PeerTls, PeerUrls.Resolve);

    /// <summary>The peer can continue after this leader's stop only if the record is open by then.</summary>
    private async Task ReadmitPeerAsync(EtcdNode node)
    {
        if (node.Pair.Current.Reason is not (PairReason.HeldHere or PairReason.RecordNotOpen))
        {
            return;
        }

        var began = _time.GetTimestamp();
        while (!node.Pair.Current.IsProtected && node.Pair.HearsPeer && _time.GetElapsedTime(began) < ReadmitTimeout)
        {
            await Task.Delay(ReadmitPollInterval, _time).ConfigureAwait(false);
        }

        if (node.Pair.Current.IsHolder)
        {
            member.Log(LogLevel.WarningLevel, "stopping while alone: the other member will wait for this one's return");
        }
    }

    /// <summary>
    /// A peer that saw this member vanish just before its own stop would claim the record. This member could then not
    /// start without it.
    /// </summary>
    private Task LetPeerStopAsync() =>
        _node is { Pair.Current.IsProtected: true } ? Task.Delay(StopSkew, _time) : Task.CompletedTask;
}
