using ActorEtcd.Host.Protos.Actoretcdpb;

namespace ActorEtcd.Host.Member.Standby.Promotion;

/// <summary>The client that runs a promotion. Calls of one method never overlap.</summary>
internal interface IPromotionOperator
{
    Task ReportAsync(PromoteEvent.Types.Kind kind, string text);

    /// <exception cref="OperationCanceledException">The operator declined or disconnected.</exception>
    Task AwaitAcknowledgementAsync();
}
