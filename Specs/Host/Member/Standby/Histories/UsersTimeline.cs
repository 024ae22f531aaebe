using ActorEtcd.Auth;

namespace ActorEtcd.Specs.Host.Member.Standby.Histories;

/// <summary>The users that a cluster has had over time, through all its restores, and when it reached each revision.</summary>
internal sealed class UsersTimeline
{
    private readonly List<(AuthState Users, TimeSpan Until)> _earlier = [];
    private readonly List<(long Revision, TimeSpan At)> _revisions = [];
    private AuthState _users = AuthState.Initial;

    public static string Describe(AuthState state, bool withPasswords) => string.Join(
        ' ',
        [
            state.IsEnabled ? "enabled" : "disabled",
            .. state.Users.Values.Select(user => $"{user.Name}:{(withPasswords ? Convert.ToHexString(user.PasswordHash.Span) : "")}:{string.Join(',', user.Roles)}"),
            .. state.Roles.Values.Select(static role => $"{role.Name}={string.Join(',', role.Permissions.Select(static granted => Convert.ToHexString(granted.Key.Span)))}"),
        ]);

    public void Observe(AuthState users, long revision, TimeSpan now)
    {
        if (users != _users)
        {
            _earlier.Add((_users, now));
            _users = users;
        }

        _revisions.Add((revision, now));
    }

    /// <summary>Only for a cluster that is never restored.</summary>
    public TimeSpan ReachedAt(long revision) => _revisions.Find(reached => reached.Revision >= revision).At;

    public bool HadSince(TimeSpan since, AuthState users, bool withPasswords) => _earlier.Where(earlier => earlier.Until >= since)
        .Select(static earlier => earlier.Users).Append(_users).Any(had => Describe(had, withPasswords) == Describe(users, withPasswords));
}
