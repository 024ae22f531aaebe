using ActorEtcd.Host.Client.EtcdClient;
using ActorEtcd.Host.Client.Text;
using ActorEtcd.Host.Protos.Authpb;
using ActorEtcd.Host.Protos.Etcdserverpb;
using ActorEtcd.Host.Tools.CommandLine;
using Google.Protobuf;

namespace ActorEtcd.Host.Tools.Ctl.Commands;

/// <summary>role add, delete, get, list, grant-permission, revoke-permission.</summary>
internal static class RoleCommands
{
    private const string Exclusive = "--from-key and --prefix flags are mutually exclusive";

    public static readonly CtlFlag[] PermissionFlags =
    [
        CtlFlag.Switch("prefix", "Match all keys with this prefix."),
        CtlFlag.Switch("from-key", "Match all keys at or after this key, in byte order."),
    ];

    public static Task AddAsync(CtlContext context)
    {
        string name = One(context, "add");
        return context.PrintAsync(AdminMethods.RoleAdd, new AuthRoleAddRequest { Name = name }, [name]);
    }

    public static Task DeleteAsync(CtlContext context)
    {
        string name = One(context, "delete");
        return context.PrintAsync(AdminMethods.RoleDelete, new AuthRoleDeleteRequest { Role = name }, [name]);
    }

    public static Task GetAsync(CtlContext context)
    {
        string name = One(context, "get");
        return context.PrintAsync(AdminMethods.RoleGet, new AuthRoleGetRequest { Role = name }, [name], isRead: true);
    }

    public static Task ListAsync(CtlContext context) => context.Arguments.Count == 0
        ? context.PrintAsync(AdminMethods.RoleList, new AuthRoleListRequest(), [], isRead: true)
        : throw CtlException.BadArguments("role list command requires no arguments");

    public static Task GrantAsync(CtlContext context)
    {
        if (context.Arguments.Count < 3)
        {
            throw CtlException.BadArguments(
                "role grant command requires role name, permission type, and key [endkey] as its argument");
        }

        var type = context.Arguments[1].ToUpperInvariant() switch
        {
            "READ" => Permission.Types.Type.Read,
            "WRITE" => Permission.Types.Type.Write,
            "READWRITE" => Permission.Types.Type.Readwrite,
            _ => throw CtlException.BadChoice(
                CtlExit.BadArguments, $"invalid permission type: {context.Arguments[1]}", "read", "write", "readwrite"),
        };
        var (key, end) = RangeOf(context.Flags, [.. context.Arguments.Skip(2)]);
        var request = new AuthRoleGrantPermissionRequest
        {
            Name = context.Arguments[0],
            Perm = new Permission { PermType = type, Key = key, RangeEnd = end },
        };
        return context.PrintAsync(AdminMethods.RoleGrantPermission, request, [request.Name]);
    }

    public static Task RevokeAsync(CtlContext context)
    {
        if (context.Arguments.Count < 2)
        {
            throw CtlException.BadArguments(
                "role revoke-permission command requires role name and key [endkey] as its argument");
        }

        var (key, end) = RangeOf(context.Flags, [.. context.Arguments.Skip(1)]);
        var request = new AuthRoleRevokePermissionRequest { Role = context.Arguments[0], Key = key, RangeEnd = end };
        string[] details = [request.Role, context.Arguments[1], LosslessUtf8.Decode(end.Span)];
        return context.PrintAsync(AdminMethods.RoleRevokePermission, request, details);
    }

    private static (ByteString Key, ByteString End) RangeOf(CtlFlagValues flags, string[] keys)
    {
        bool isPrefix = flags.Switch("prefix");
        bool isFrom = flags.Switch("from-key");
        if (keys[0].Length == 0)
        {
            Exclude(isPrefix && isFrom, Exclusive);
            return (KeyRange.Zero, isPrefix || isFrom ? KeyRange.Zero : ByteString.Empty);
        }

        if (keys.Length > 1)
        {
            Exclude(isPrefix, "unexpected endkey argument with --prefix flag");
            Exclude(isFrom, "unexpected endkey argument with --from-key flag");
            return (LosslessUtf8.ToByteString(keys[0]), LosslessUtf8.ToByteString(keys[1]));
        }

        Exclude(isPrefix && isFrom, Exclusive);
        return KeyRange.Of(keys[0], isPrefix, isFrom);
    }

    private static void Exclude(bool isWrong, string reason)
    {
        if (isWrong)
        {
            throw CtlException.BadArguments(reason);
        }
    }

    private static string One(CtlContext context, string command) => context.Arguments is [var name]
        ? name
        : throw CtlException.BadArguments($"role {command} command requires role name as its argument");
}
