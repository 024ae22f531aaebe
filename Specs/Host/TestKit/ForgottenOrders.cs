namespace ActorEtcd.Specs.Host.TestKit;

/// <summary>The ledger must restore its state for deduplication from the snapshot too.</summary>
internal sealed class ForgottenOrders : SnapshottingApplication
{
    protected override bool ForgetsOrders => IsWrong;
}
