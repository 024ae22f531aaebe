namespace ActorEtcd.Host.Member.Routes;

/// <summary>An RPC or an HTTP path with its access rules. Nothing can be served without one; see <see cref="Rpcs"/> and <see cref="HttpRoutes"/>.</summary>
/// <param name="Path">For an RPC, <c>/service/method</c>. An HTTP path that ends in a slash also matches everything below it.</param>
internal record Route(string Path, Requirement Requires, Auditing Auditing = Auditing.Refusals)
{
    /// <summary>What a request that only reads requires, if that is less: an HTTP GET, or a list of the alarms.</summary>
    public Requirement? ReadRequires { get; init; }

    /// <summary>Whether the route responds before the member serves clients. It must then reveal nothing that users protect.</summary>
    public bool RespondsEarly { get; init; }

    /// <summary>
    /// Whether a change must be checked against the current users. That is needed for commands that are not fully checked
    /// when they are applied, because a lagging member may not know that auth was enabled, a role revoked or a password changed.
    /// </summary>
    public bool NeedsCurrentUsers { get => field || WritesConditionally; init; }

    /// <summary>
    /// Meets <see cref="NeedsCurrentUsers"/> with a <see cref="UsersCheck"/> instead of a read barrier. The handler
    /// must change and reveal nothing before its first write, and make that write with the call's <see cref="Caller"/>.
    /// </summary>
    public bool WritesConditionally { get; init; }

    /// <summary>An HTTP path below this one, with the same rules.</summary>
    public Route Below(string name) => this with { Path = $"{Path.TrimEnd('/')}/{name}" };
}
