using ActorEtcd.Auth;
using ActorEtcd.Messages;

namespace ActorEtcd.Host.Server.Api.Auth;

/// <summary>The lines for the log that say what an auth file has changed: first revocations, and then grants.</summary>
internal static class AuthChanges
{
    public static List<string> Describe(AuthState before, DeclareUsersRequest change)
    {
        IEnumerable<string> RolesOf(string user) => (before.FindUser(user)?.Roles ?? []).Except(change.DeletedRoles);

        IEnumerable<Permission> PermissionsOf(string role) => before.FindRole(role)?.Permissions ?? [];

        string LossOf(string role) => string.Join(", ", before.Users.Values.Where(user => user.HasRole(role))
            .Select(static user => user.Name).Except(change.DeletedUsers)) is { Length: > 0 } holders
            ? $", and took it from {holders}"
            : "";

        return
        [
            .. change.DeletedUsers.Select(static user => $"deleted the user {user}"),
            .. change.DeletedRoles.Select(role => $"deleted the role {role}{LossOf(role)}"),
            .. from user in change.Users
               from role in RolesOf(user.Name).Except(user.Roles)
               select $"revoked the role {role} from the user {user.Name}",
            .. from role in change.Roles
               from _ in PermissionsOf(role.Name).Select(RangeOf).Except(role.Permissions.Select(RangeOf))
               select $"revoked a permission of the role {role.Name}",
            .. change.Users.Select(user => LoginChange(before.FindUser(user.Name), user)).OfType<string>(),
            .. from role in change.Roles
               where before.FindRole(role.Name) is null
               select $"added the role {role.Name}",
            .. from role in change.Roles
               from _ in role.Permissions.Except(PermissionsOf(role.Name))
               select $"set a permission of the role {role.Name}",
            .. from user in change.Users
               from role in user.Roles.Except(RolesOf(user.Name))
               select $"granted the role {role} to the user {user.Name}",
        ];
    }

    private static (Bytes Key, Bytes End) RangeOf(Permission permission) => (permission.Key, permission.RangeEnd);

    private static string? LoginChange(AuthUser? before, AuthUser user) => before is null ? $"added the user {user.Name}"
        : before.PasswordHash == user.PasswordHash ? null
        : $"{(user.PasswordHash.IsEmpty ? "removed" : "changed")} the password of the user {user.Name}";
}
