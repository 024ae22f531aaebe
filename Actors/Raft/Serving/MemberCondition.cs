using ActorEtcd.Raft.Health;

namespace ActorEtcd.Raft.Serving;

/// <summary>
/// The one verdict on whether a member serves, which every API, health check and metric reads. Conditions of the whole
/// cluster, such as alarms, are not among its facts: no other member would serve either.
/// </summary>
/// <param name="Outage">See <see cref="OutageMonitor.Current"/>.</param>
/// <param name="Suspected">See <see cref="OutageMonitor.Suspected"/>.</param>
/// <param name="IsDiskFull">This member lacks space for data, and a quorum of others does not.</param>
/// <param name="IsLogFull">It also lacks space for the entries that would free some.</param>
internal readonly record struct MemberCondition(
    ServingState State, Outage Outage, Outage Suspected, bool IsDiskFull, bool IsLogFull)
{
    public ServingVerdict VerdictOn(RequestClass request) => (this, request) switch
    {
        ({ State: ServingState.Serving }, RequestClass.Local) => default,
        ({ Outage: not Outage.None }, _) => new(ServingAction.GoElsewhere, Outage),
        ({ State: ServingState.Replaying }, _) => new(ServingAction.Wait, Outage.Replaying),
        ({ State: ServingState.Recovering }, _) => new(ServingAction.Wait, Outage.Recovering),
        ({ State: ServingState.CatchingUp }, _) => new(ServingAction.Wait, Outage.CatchingUp),
        ({ IsDiskFull: true }, RequestClass.Growth) or ({ IsLogFull: true }, >= RequestClass.Write)
            => new(ServingAction.GoElsewhere, Outage.FullDisk),
        ({ Suspected: not Outage.None }, _) => new(ServingAction.Wait, Suspected),
        _ => default,
    };
}
