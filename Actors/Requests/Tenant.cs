using ActorEtcd.Messages;

namespace ActorEtcd.Requests;

/// <summary>Whose share a request takes. It grants no access. Clients without a user share the empty name.</summary>
internal sealed record Tenant(string Name, bool IsRoot = false, Action<ShareExceeded>? Report = null)
{
    public static readonly Tenant Anonymous = new(string.Empty);

    /// <summary>
    /// The rule of every cap. Beyond the limit, a user must hold less than is free of the reserve, whose last eighth
    /// is root's. So a sole user has the whole limit, and whoever has filled it is refused first.
    /// </summary>
    public bool HasRoom(long held, long used, long limit, long reserve)
        => used < limit || held + used - limit < reserve - (IsRoot ? 0 : reserve / 8);

    /// <summary>Like <see cref="HasRoom"/>, and reports a refusal.</summary>
    public bool IsAdmitted(string what, long held, long used, long limit, long reserve)
    {
        if (HasRoom(held, used, limit, reserve))
        {
            return true;
        }

        Report?.Invoke(new(Name, what, held, limit));
        return false;
    }
}
