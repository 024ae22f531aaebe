using ActorEtcd.Host.Client.EtcdClient;
using ActorEtcd.Host.Protos.Authpb;
using ActorEtcd.Host.Protos.Etcdserverpb;
using ActorEtcd.Host.Tools.CommandLine;

namespace ActorEtcd.Host.Tools.Ctl.Commands;

/// <summary>user add, delete, get, list, passwd, grant-role, revoke-role.</summary>
internal static class UserCommands
{
    private static readonly CtlFlag Interactive =
        new("interactive", CtlFlagKind.Switch, "true", "Ask for the password at the terminal; false reads it from standard input.");

    public static readonly CtlFlag[] AddFlags =
    [
        Interactive,
        CtlFlag.Text("new-user-password", "", "The password of the new user."),
        CtlFlag.Switch("no-password", "Create a user that authenticates only by certificate common name."),
    ];

    public static readonly CtlFlag[] PasswordFlags = [Interactive];

    public static readonly CtlFlag[] GetFlags = [CtlFlag.Switch("detail", "Show the permissions of the user's roles too.")];

    public static async Task AddAsync(CtlContext context)
    {
        string name = One(context, "user add command requires user name as its argument");
        var request = new AuthUserAddRequest { Name = name, Options = new UserAddOptions { NoPassword = context.Flags.Switch("no-password") } };
        if (!request.Options.NoPassword)
        {
            int colon = name.IndexOf(':', StringComparison.Ordinal);
            if (context.Flags.Text("new-user-password") is { Length: > 0 } given)
            {
                request.Password = given;
            }
            else if (colon < 0)
            {
                request.Password = Password(context, name);
            }
            else
            {
                request.Name = colon > 0 ? name[..colon] : throw CtlException.BadArguments("empty user name is not allowed");
                request.Password = name[(colon + 1)..];
            }
        }

        await context.PrintAsync(AdminMethods.UserAdd, request, [request.Name]).ConfigureAwait(false);
    }

    public static Task DeleteAsync(CtlContext context)
    {
        string name = One(context, "user delete command requires user name as its argument");
        return context.PrintAsync(AdminMethods.UserDelete, new AuthUserDeleteRequest { Name = name }, [name]);
    }

    public static async Task GetAsync(CtlContext context)
    {
        string name = One(context, "user get command requires user name as its argument");
        await using var client = await context.ConnectAsync().ConfigureAwait(false);
        var timeout = context.CommandTimeout;
        var user = await client.CallAsync(AdminMethods.UserGet, new() { Name = name }, timeout, isRead: true)
            .ConfigureAwait(false);
        if (!context.Flags.Switch("detail"))
        {
            context.Printer.Print(user, name);
            return;
        }

        context.Out.WriteLine($"User: {name}");
        foreach (string role in user.Roles)
        {
            context.Out.Write("\n");
            var response = await client.CallAsync(AdminMethods.RoleGet, new() { Role = role }, timeout, isRead: true)
                .ConfigureAwait(false);
            context.Printer.Print(response, role);
        }
    }

    public static Task ListAsync(CtlContext context) => context.Arguments.Count == 0
        ? context.PrintAsync(AdminMethods.UserList, new AuthUserListRequest(), [], isRead: true)
        : throw CtlException.BadArguments("user list command requires no arguments");

    public static async Task PasswordAsync(CtlContext context)
    {
        string name = One(context, "user passwd command requires user name as its argument");
        if (name.Contains(':', StringComparison.Ordinal))
        {
            // Unless a user has this name, it is NAME:PASSWORD, which neither a prompt nor a member's log may show.
            await using var client = await context.ConnectAsync().ConfigureAwait(false);
            var known = await client.CallAsync(AdminMethods.UserList, new(), context.CommandTimeout, isRead: true)
                .ConfigureAwait(false);
            if (!known.Users.Contains(name))
            {
                throw CtlException.BadArguments("user name not found; give only the name, and then type the password");
            }
        }

        var request = new AuthUserChangePasswordRequest
        {
            Name = name,
            Password = Password(context, name),
        };
        await context.PrintAsync(AdminMethods.UserChangePassword, request, [name]).ConfigureAwait(false);
    }

    public static Task GrantAsync(CtlContext context)
    {
        var (user, role) = Two(context, "user grant command requires user name and role name as its argument");
        var request = new AuthUserGrantRoleRequest { User = user, Role = role };
        return context.PrintAsync(AdminMethods.UserGrantRole, request, [user, role]);
    }

    public static Task RevokeAsync(CtlContext context)
    {
        var (user, role) = Two(context, "user revoke-role requires user name and role name as its argument");
        var request = new AuthUserRevokeRoleRequest { Name = user, Role = role };
        return context.PrintAsync(AdminMethods.UserRevokeRole, request, [user, role]);
    }

    private static string One(CtlContext context, string rejection)
        => context.Arguments is [var name] ? name : throw CtlException.BadArguments(rejection);

    private static (string User, string Role) Two(CtlContext context, string rejection)
        => context.Arguments is [var user, var role] ? (user, role) : throw CtlException.BadArguments(rejection);

    private static string Password(CtlContext context, string name)
    {
        if (!context.Flags.Switch("interactive"))
        {
            // The password is the first word of the first line.
            string line = context.Console.ReadPasswordLine() ?? "";
            return line.Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries).FirstOrDefault() ?? "";
        }

        string first = Ask(context, $"Password of {name}: ");
        if (first.Length == 0)
        {
            throw CtlException.BadArguments("empty password");
        }

        return Ask(context, $"Type password of {name} again for confirmation: ") == first
            ? first
            : throw CtlException.BadArguments("given passwords are different");
    }

    private static string Ask(CtlContext context, string prompt)
    {
        try
        {
            return ClientFlags.Ask(context, prompt);
        }
        catch (CtlException failure)
        {
            throw CtlException.BadArguments($"failed to ask password: {failure.Message}");
        }
    }
}
