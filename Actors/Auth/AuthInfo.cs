namespace ActorEtcd.Auth;

/// <summary>
/// The user of a request and the auth revision at authentication (etcd: <c>auth.AuthInfo</c>). A request with an older revision is
/// refused, because the user's permissions may have changed.
/// </summary>
public sealed record AuthInfo(string User, ulong Revision)
{
    /// <summary>The requester of an anonymous command.</summary>
    public static readonly AuthInfo Anonymous = new(string.Empty, 0);

    /// <summary>
    /// The requester of commands with <see cref="Credentials.Internal"/>. While auth is enabled the user root exists and has the root
    /// role, and this revision is never out of date, so every release applies such commands without a special case.
    /// </summary>
    internal static readonly AuthInfo Internal = new(AuthUser.Root, ulong.MaxValue);
}
