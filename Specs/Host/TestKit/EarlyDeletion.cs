namespace ActorEtcd.Specs.Host.TestKit;

/// <summary>The ledger may delete events only once their snapshot is confirmed.</summary>
internal sealed class EarlyDeletion : SnapshottingApplication
{
    protected override bool DeletesEarly => IsWrong;
}
