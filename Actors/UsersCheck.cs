namespace ActorEtcd;

/// <summary>
/// An attempt to serve a request by the users that this member has applied, without a read barrier. The request's first
/// write takes effect only if those users are current. Thread-safe.
/// </summary>
/// <param name="index">This member's applied index, read before any permission of the request is checked.</param>
internal sealed class UsersCheck(long index)
{
    private volatile Stage _stage;

    private enum Stage
    {
        Unused,
        Withdrawn,
        Proposed,
        Confirmed,
        Unconfirmed,
    }

    public long Index => index;

    public bool IsConfirmed => _stage == Stage.Confirmed;

    /// <summary>The write had no effect, but this member has caught up as after a read barrier.</summary>
    public bool IsUnconfirmed => _stage == Stage.Unconfirmed;

    public bool TryPropose() => Leave(Stage.Proposed) == Stage.Unused;

    public void Settle(bool isConfirmed) => _stage = isConfirmed ? Stage.Confirmed : Stage.Unconfirmed;

    /// <summary>True if the attempt has written nothing and never will, so that the request can start again.</summary>
    public bool TryWithdraw() => Leave(Stage.Withdrawn) is not (Stage.Proposed or Stage.Confirmed);

    private Stage Leave(Stage next) => Interlocked.CompareExchange(ref _stage, next, Stage.Unused);
}
