using System.Collections.Immutable;
using ActorEtcd.Auth;

namespace ActorEtcd.Messages;

/// <summary>
/// Applies an auth file atomically, together with the record of what was declared. The proposer decides what changes,
/// so the command is refused if the state that it read is no longer current.
/// </summary>
/// <param name="AuthRevision">The <see cref="AuthState.Revision"/> that the proposer read.</param>
/// <param name="DeclarationsDigest">The <see cref="AuthState.DeclarationsDigest"/> that the proposer read.</param>
/// <param name="Declarations">The new <see cref="AuthState.Declarations"/>.</param>
internal sealed record DeclareUsersRequest(ulong AuthRevision, ulong DeclarationsDigest, Bytes Declarations)
    : RaftCommand
{
    /// <summary>The feature level that introduced it.</summary>
    public const int Level = 6;

    /// <summary>Each is added, or replaces the user of its name.</summary>
    public ImmutableArray<AuthUser> Users { get; init; } = [];

    /// <summary>Each is added, or replaces the role of its name.</summary>
    public ImmutableArray<AuthRole> Roles { get; init; } = [];

    public ImmutableArray<string> DeletedUsers { get; init; } = [];

    public ImmutableArray<string> DeletedRoles { get; init; } = [];

    public bool ChangesAccess => !(Users.IsEmpty && Roles.IsEmpty && DeletedUsers.IsEmpty && DeletedRoles.IsEmpty);

    /// <summary>The command that turns one state into another, which shares its unchanged users and roles.</summary>
    public static DeclareUsersRequest Between(AuthState from, AuthState to)
        => new(from.Revision, from.DeclarationsDigest, to.Declarations)
        {
            Users = [.. to.Users.Values.Where(user => user != from.FindUser(user.Name))],
            Roles = [.. to.Roles.Values.Where(role => role != from.FindRole(role.Name))],
            DeletedUsers = [.. from.Users.Keys.Except(to.Users.Keys)],
            DeletedRoles = [.. from.Roles.Keys.Except(to.Roles.Keys)],
        };
}
