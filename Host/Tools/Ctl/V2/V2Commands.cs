using ActorEtcd.Host.Tools.CommandLine;

namespace ActorEtcd.Host.Tools.Ctl.V2;

/// <summary>Every command of the v2 API.</summary>
internal static class V2Commands
{
    private static readonly V2Flag Ttl = V2Flag.Number("TTL in seconds.", "ttl");
    private static readonly V2Flag Quorum = V2Flag.Switch("Use a quorum read.", "quorum", "q");
    private static readonly V2Flag Sort = V2Flag.Switch("Sort the results.", "sort");
    private static readonly V2Flag After = V2Flag.Number("Start watching after this index.", "after-index");
    private static readonly V2Flag Roles = new(["roles"], CtlFlagKind.List, "A role; may be given several times.");

    private static readonly V2Flag[] Permission =
    [
        V2Flag.Text("The path.", "path"),
        V2Flag.Switch("Read-only access.", "read"),
        V2Flag.Switch("Write-only access.", "write"),
        V2Flag.Switch("Read and write access.", "readwrite", "rw"),
    ];

    public static readonly V2Flag[] Globals =
    [
        V2Flag.Switch("Print the requests as curl commands.", "debug"),
        V2Flag.Switch("Do not sync the endpoints with the member list.", "no-sync"),
        new(["output", "o"], CtlFlagKind.Text, "The output format: simple, extended or json.", "simple"),
        V2Flag.Text("Domain to query for endpoint SRV records.", "discovery-srv", "D"),
        V2Flag.Switch("Accept plaintext endpoints from SRV discovery.", "insecure-discovery"),
        V2Flag.Text("Former name of --endpoints.", "peers", "C"),
        V2Flag.Text("Former name of --endpoints.", "endpoint"),
        V2Flag.Text("Comma-separated client endpoints of the cluster.", "endpoints"),
        V2Flag.Text("TLS client certificate file.", "cert-file"),
        V2Flag.Text("TLS client private key file.", "key-file"),
        V2Flag.Text("CA bundle to verify server certificates.", "ca-file"),
        V2Flag.Text("The user, name or name:password.", "username", "u"),
        new(["timeout"], CtlFlagKind.Duration, "Timeout per request.", "2s"),
        new(["total-timeout"], CtlFlagKind.Duration, "Timeout per command, except watches.", "5s"),
        V2Flag.Switch("Print the version.", "version", "v"),
    ];

    /// <summary>Returns the command tree for shell completion.</summary>
    public static CtlCommand Tree(string name) => new(name, "A client of the v2 API.", run: null, [.. Globals.Select(Of)])
    {
        Children = [.. All().Select(Of)],
    };

    public static V2Command[] All() =>
    [
        new("backup", "Copies the data directory of a member, which may be running.", " ", V2BackupCommand.RunAsync, V2Flag.Text("The data directory.", "data-dir"),
            V2Flag.Text("The WAL directory.", "wal-dir"), V2Flag.Text("The backup directory.", "backup-dir"),
            V2Flag.Text("The backup WAL directory.", "backup-wal-dir"), V2Flag.Switch("Ignored; v3 data is always included.", "with-v3")),
        new("cluster-health", "Checks cluster health.", " ", V2MemberCommands.HealthAsync, V2Flag.Switch("Repeat until interrupted.", "forever", "f")),
        new("mk", "Creates a new key.", "<key> <value>", V2KeyCommands.MakeAsync, V2Flag.Switch("Create a sequentially named key in the directory.", "in-order"), Ttl),
        new("mkdir", "Creates a new directory.", "<key>", V2KeyCommands.MakeDirectoryAsync, Ttl),
        new("rm", "Removes a key or a directory.", "<key>", V2KeyCommands.RemoveAsync, V2Flag.Switch("Remove an empty directory too.", "dir"),
            V2Flag.Switch("Remove recursively.", "recursive", "r"), V2Flag.Text("Only if this is the value.", "with-value"),
            V2Flag.Number("Only if this is the index.", "with-index")),
        new("rmdir", "Removes an empty directory or a key.", "<key>", V2KeyCommands.RemoveDirectoryAsync),
        new("get", "Gets the value of a key.", "<key>", V2KeyCommands.GetAsync, Sort, Quorum),
        new("ls", "Lists a directory.", "[key]", V2KeyCommands.ListAsync, Sort, V2Flag.Switch("List recursively.", "recursive", "r"),
            V2Flag.Switch("Append a slash to directories.", "p"), Quorum),
        new("set", "Sets the value of a key.", "<key> <value>", V2KeyCommands.SetAsync, Ttl, V2Flag.Text("Only if this was the value.", "swap-with-value"),
            V2Flag.Number("Only if this was the index.", "swap-with-index")),
        new("setdir", "Creates a directory or sets its TTL.", "<key>", V2KeyCommands.SetDirectoryAsync, Ttl),
        new("update", "Sets the value of an existing key.", "<key> <value>", V2KeyCommands.UpdateAsync, Ttl),
        new("updatedir", "Sets the TTL of an existing directory.", "<key> <value>", V2KeyCommands.UpdateDirectoryAsync, Ttl),
        new("watch", "Waits for a change of a key.", "<key>", V2KeyCommands.WatchAsync, V2Flag.Switch("Repeat until interrupted.", "forever", "f"), After,
            V2Flag.Switch("Watch recursively.", "recursive", "r")),
        new("exec-watch", "Runs a command at each change of a key.", "<key> <command> [args...]", V2KeyCommands.ExecuteAtEventsAsync, After,
            V2Flag.Switch("Watch recursively.", "recursive", "r")),
        Group("member", "Manages cluster membership.",
            new("list", "Lists the members.", " ", V2MemberCommands.ListAsync),
            new("add", "Adds a member.", "<name> <peerURL>", V2MemberCommands.AddAsync),
            new("remove", "Removes a member.", "<memberID>", V2MemberCommands.RemoveAsync),
            new("update", "Changes a member's peer URLs.", "<memberID> <peerURLs>", V2MemberCommands.UpdateAsync)),
        Group("user", "Manages users.",
            new("add", "Adds a user.", "<user>", V2AuthCommands.AddUserAsync),
            new("get", "Shows the roles of a user.", "<user>", V2AuthCommands.GetUserAsync),
            new("list", "Lists all users.", " ", V2AuthCommands.ListUsersAsync),
            new("remove", "Removes a user.", "<user>", V2AuthCommands.RemoveUserAsync),
            new("grant", "Grants roles to a user.", "<user>", V2AuthCommands.GrantUserAsync, Roles),
            new("revoke", "Revokes roles from a user.", "<user>", V2AuthCommands.RevokeUserAsync, Roles),
            new("passwd", "Changes the password of a user.", "<user>", V2AuthCommands.ChangePasswordAsync)),
        Group("role", "Manages roles.",
            new("add", "Adds a role.", "<role>", V2AuthCommands.AddRoleAsync),
            new("get", "Shows the permissions of a role.", "<role>", V2AuthCommands.GetRoleAsync),
            new("list", "Lists all roles.", " ", V2AuthCommands.ListRolesAsync),
            new("remove", "Removes a role.", "<role>", V2AuthCommands.RemoveRoleAsync),
            new("grant", "Grants a role a path.", "<role>", V2AuthCommands.GrantRoleAsync, Permission),
            new("revoke", "Revokes a path from a role.", "<role>", V2AuthCommands.RevokeRoleAsync, Permission)),
        Group("auth", "Manages authentication.",
            new("enable", "Enables authentication.", " ", V2AuthCommands.EnableAsync),
            new("disable", "Disables authentication.", " ", V2AuthCommands.DisableAsync)),
    ];

    private static V2Command Group(string name, string help, params V2Command[] children) => new(name, help, "", null) { Children = children };

    private static CtlFlag Of(V2Flag flag) => new(flag.Names[0], flag.Kind, flag.Default, flag.Help);

    private static CtlCommand Of(V2Command command) => new(command.Name, command.Help, run: null, [.. command.Flags.Select(Of)])
    {
        Children = [.. command.Children.Select(Of)],
    };
}
