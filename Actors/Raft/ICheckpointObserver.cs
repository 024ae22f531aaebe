using ActorEtcd.Checkpoints;

namespace ActorEtcd.Raft;

/// <summary>
/// Receives checkpoint transfer events for metrics, in matching begin and end pairs. Called on the Raft actor's thread; must not block
/// or throw.
/// </summary>
internal interface ICheckpointObserver
{
    /// <summary>The leader has offered its checkpoint to a follower.</summary>
    void SendBegins(MemberId to);

    /// <summary>The transfer has succeeded or failed, or this member is no longer the leader.</summary>
    void SendEnded(MemberId to, bool isSuccess);

    /// <summary>This member starts fetching the leader's checkpoint.</summary>
    void ReceiveBegins(MemberId from);

    /// <summary>The fetch has succeeded or failed.</summary>
    void ReceiveEnded(MemberId from, bool isSuccess);

    /// <summary>Why the fetch has failed. One that is replaced or no longer needed has not failed.</summary>
    internal void ReceiveFailed(FetchFailure failure)
    {
    }

    /// <summary>Whether the state is being replaced by a checkpoint.</summary>
    void InstallChanged(bool isUnderWay);
}

/// <summary>An observer that does nothing.</summary>
internal sealed class SilentCheckpointObserver : ICheckpointObserver
{
    public static readonly SilentCheckpointObserver Instance = new();

    private SilentCheckpointObserver()
    {
    }

    public void SendBegins(MemberId to)
    {
    }

    public void SendEnded(MemberId to, bool isSuccess)
    {
    }

    public void ReceiveBegins(MemberId from)
    {
    }

    public void ReceiveEnded(MemberId from, bool isSuccess)
    {
    }

    public void InstallChanged(bool isUnderWay)
    {
    }
}
