namespace ActorEtcd.Lease;

/// <summary>Receives lease events on the lease actor's thread; must not block.</summary>
internal interface ILeaseObserver
{
    void Granted(long ttlSeconds);

    /// <summary>A lease was revoked or expired.</summary>
    void Revoked();

    /// <summary>A lease expired. Called only on the leader.</summary>
    void Expired();

    /// <summary>The leader renewed a lease.</summary>
    void Renewed();
}

/// <summary>An observer that does nothing.</summary>
internal sealed class SilentLeaseObserver : ILeaseObserver
{
    public static readonly SilentLeaseObserver Instance = new();

    private SilentLeaseObserver()
    {
    }

    public void Granted(long ttlSeconds)
    {
    }

    public void Revoked()
    {
    }

    public void Expired()
    {
    }

    public void Renewed()
    {
    }
}
