namespace ActorEtcd.Specs.Simulation.Cluster;

/// <summary>A client that may stop waiting for its call.</summary>
internal sealed class SimCaller() : Caller(CancellationToken.None)
{
    private bool _hasLeft;

    public override bool HasLeft => _hasLeft;

    public Action? WhenLeft { get; set; }

    public void Leave()
    {
        _hasLeft = true;
        WhenLeft?.Invoke();
    }
}
