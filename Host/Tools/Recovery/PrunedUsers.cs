using ActorEtcd.Auth;
using ActorEtcd.Host.Config;
using ActorEtcd.Host.Server.Api.Auth;

namespace ActorEtcd.Host.Tools.Recovery;

/// <summary>Whose access the auth files of a recovered cluster will take away, perhaps because they are old.</summary>
internal static class PrunedUsers
{
    private const string Remedy = "to prevent that, put the current files there, and recover again";

    /// <param name="paths">The auth files that the recovery installs.</param>
    public static IEnumerable<string> Warnings(AuthState auth, string[] paths)
    {
        var record = DeclarationRecord.Decode(auth.Declarations.Memory).WithoutAbsentNames(auth);
        if (paths is [] && record.Users.Remove(AuthUser.Root) is { IsEmpty: false } declared)
        {
            return
            [
                "this recovery cannot see the members' auth files. They delete those of "
                + $"these users that they lack, so check them before the start: {string.Join(", ", declared)}",
            ];
        }

        return from path in paths
               from effect in EffectsOf(path, record, auth)
               group path by effect into same
               select $"{string.Join(", ", same)}: {same.Key}";
    }

    private static string[] EffectsOf(string path, DeclarationRecord record, AuthState auth)
    {
        AuthFile file;
        try
        {
            // The recovered members are new to the record.
            file = PruneDefault.Resolve(AuthFile.Open(path), auth, self: default);
        }
        catch (ConfigException failure)
        {
            return [$"{failure.Message}. No member starts with it, so correct it, and recover again"];
        }

        var left = file.Prunes ? DeclaredLimits.Impose(file, record, auth, deletesRoles: true) : auth;
        var deleted = auth.Users.Keys.Except(left.Users.Keys);
        var limited = from user in left.Users.Values
                      where user != auth.Users[user.Name]
                          || user.Roles.Any(role => left.FindRole(role) != auth.FindRole(role))
                      select user.Name;
        return [.. Effect("DELETES the users", deleted), .. Effect("takes access from the users", limited)];
    }

    private static string[] Effect(string verb, IEnumerable<string> users)
        => users.ToArray() is [_, ..] names ? [$"\"prune\" {verb} {string.Join(", ", names)}; {Remedy}"] : [];
}
