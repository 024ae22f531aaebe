using ActorEtcd.Client;
using ActorEtcd.Messages;
using ActorEtcd.Raft.Health;
using static ActorEtcd.Client.EtcdHealth;

namespace ActorEtcd.Host.Member.Api;

/// <summary>The health of an embedded node, by the same checks as etcd's <c>/health</c>.</summary>
internal static class NodeHealth
{
    public static EtcdHealth Of(EtcdNode node)
    {
        var problem = node.Serving.Verdict().Problem
            ?? (node.Status.HasLeader || node.ExpectsLeader ? WriteStopOf(node) : "this member knows no leader");
        return new EtcdHealth(problem is null, node.Explain(problem) ?? string.Empty);
    }

    private static string? WriteStopOf(EtcdNode node)
        => node.Alarms.OrderBy(static raised => raised.Alarm == AlarmType.NoSpace).FirstOrDefault() switch
        {
            { Alarm: AlarmType.NoSpace } alarm => $"{OutOfSpace}: member {alarm.Member} has raised the alarm NoSpace",
            { Alarm: not AlarmType.None } alarm => $"member {alarm.Member} has raised the alarm {alarm.Alarm}",
            _ when node.LacksDiskSpace => $"{OutOfSpace}: a disk that the quorum needs is full",
            _ when node.AreWritesStalled => StallMonitor.Problem,
            _ => null,
        };
}
