using ActorEtcd.Specs.Host.Support;
using ActorEtcd.Specs.Processes.Support;

namespace ActorEtcd.Specs.Processes.Chaos.Machines;

/// <summary>
/// A watch that stays with its member and bypasses the faults of client connections. With one at each member, some
/// watch receives each revision before a retention can discard it.
/// </summary>
internal sealed class RecordingWatch(
    IReadOnlyList<MemberProcess> members, int place, ChaosLog log, RetentionJudge judge)
    : HistoryWatch(members, place, log, prefix: null, judge)
{
    protected override bool FailsOver => false;

    protected override Task<EtcdChannel> ConnectAsync(MemberProcess member, TimeSpan within, CancellationToken stop)
        => ChaosCluster.ConnectDirectlyAsync(member, within, stop);
}
