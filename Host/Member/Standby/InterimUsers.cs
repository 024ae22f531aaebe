using ActorEtcd.Auth;

namespace ActorEtcd.Host.Member.Standby;

/// <summary>
/// The users of a standby that knows that its source has enabled auth, until it has the source's: those copied last,
/// with auth enabled. They are replicated and stored like any others, so no route, open watch or restart gets around
/// them.
/// </summary>
internal static class InterimUsers
{
    /// <summary>
    /// A role without permissions. It tells these users from the source's, whose auth revision they may have.
    /// </summary>
    public const string Mark = "standby-awaits-users";

    public static bool AreInForce(AuthState state) => state.FindRole(Mark) is not null;

    /// <summary>Whether root is the one that <see cref="Of"/> has added, and still has no password.</summary>
    public static bool LackRootPassword(AuthState state)
        => state.IsEnabled && state.FindUser(AuthUser.Root) is { PasswordHash.IsEmpty: true } root
            && root.Roles.Contains(Mark);

    /// <summary>
    /// A missing root is added with no hash, which no password matches. A certificate can still promote the standby,
    /// and an auth file can set the password of a recovered cluster's root, unlike after <c>--no-password</c>.
    /// </summary>
    public static AuthState Of(AuthState copied)
    {
        var root = copied.FindUser(AuthUser.Root) is { } known && known.Roles.Contains(AuthUser.Root)
            ? known
            : new AuthUser(AuthUser.Root, Bytes.Empty, HasNoPassword: false, [AuthUser.Root, Mark]);
        return AuthState.Of(
            isEnabled: true,
            copied.Revision,
            copied.Users.Values.Where(static user => user.Name != AuthUser.Root).Append(root),
            copied.Roles.Values.Where(static role => role.Name != Mark).Append(new AuthRole(Mark, [])));
    }

    /// <summary>The users that were copied last.</summary>
    public static AuthState CopiedIn(AuthState state) => !AreInForce(state) ? state : AuthState.Of(
        isEnabled: false,
        state.Revision,
        state.Users.Values.Where(static user => !user.Roles.Contains(Mark)),
        state.Roles.Values.Where(static role => role.Name != Mark));
}
