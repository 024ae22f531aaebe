using ActorEtcd.Messages;

#pragma warning disable IDE0130 // The namespace is part of a released name.
namespace ActorEtcd.Client;

/// <summary>Whether a node can serve requests, and the reason if not.</summary>
public readonly record struct EtcdHealth(bool IsHealthy, string Reason)
{
    // The same checks as etcd's /health.
    internal static EtcdHealth Of(EtcdNode node)
        => !node.Status.HasLeader ? new EtcdHealth(IsHealthy: false, "this member knows no leader")
            : node.Serving.Verdict().Problem is { } problem ? new EtcdHealth(IsHealthy: false, problem)
            : node.Alarms.FirstOrDefault() is { Alarm: not AlarmType.None } alarm ? new EtcdHealth(IsHealthy: false, $"member {alarm.Member} has raised the alarm {alarm.Alarm}")
            : new EtcdHealth(IsHealthy: true, string.Empty);
}
