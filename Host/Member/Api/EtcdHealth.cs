using ActorEtcd.Messages;
using ActorEtcd.Raft.Health;

#pragma warning disable IDE0130 // The namespace is part of a released name.
namespace ActorEtcd.Client;

/// <summary>Whether a node can serve requests, and the reason if not.</summary>
public readonly record struct EtcdHealth(bool IsHealthy, string Reason)
{
    /// <summary>Begins the reason of a store that lacks nothing but space.</summary>
    internal const string OutOfSpace = "the store is out of space";

    internal static EtcdHealth Terminated => new(IsHealthy: false, "the store has been shut down");

    // The same checks as etcd's /health.
    internal static EtcdHealth Of(EtcdNode node)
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
