using ActorEtcd.Host.Tools.CommandLine;
using ActorEtcd.Host.Tools.Ctl.Commands;

namespace ActorEtcd.Host.Tools.Ctl;

/// <summary>Every command of the v3 API.</summary>
internal static class CtlCommands
{
    public static CtlCommand Root(string name) => new(name, "A command line client for etcd and ActorEtcd.", run: null)
    {
        Children =
        [
            .. Keys(), .. Cluster(), .. Concurrency(), .. Access(),
            Check(),
            new("make-mirror <destination>", "Copies keys to another cluster, and then their changes.", MirrorCommand.RunAsync, MirrorCommand.Flags),
            CtlCommand.Group("completion", "Prints a script that completes commands and flags in a shell.", [.. ShellScript.Shells.Select(Completion)]),
            new("__complete", "Prints candidates for the completion scripts.", CompleteAsync) { IsHidden = true, IsRaw = true },
            new("bench <put|range|txn|watch|watch-latency|lease|lease-grant> [flags]", "Benchmarks endpoint throughput and latency.", BenchBridge.RunAsync) { IsRaw = true },
            new("options", "Lists the global flags.", CtlHelp.OptionsAsync),
            new("version", "Prints the version.", MaintenanceCommands.VersionAsync),
        ],
    };

    /// <summary>Returns the command tree for shell completion.</summary>
    public static CtlCommand Tree() => Root("") with { Inherited = CtlFlags.Globals };

    private static CtlCommand Completion(string shell) => new(shell, $"Prints the completion script for {shell}.", context =>
    {
        context.Out.Write(ShellScript.Of(shell, context.Console.ProgramName));
        return Task.CompletedTask;
    });

    private static Task CompleteAsync(CtlContext context)
    {
        context.Out.Write(Completer.Lines(Tree(), context.RawArguments));
        return Task.CompletedTask;
    }

    private static IEnumerable<CtlCommand> Keys() =>
    [
        new("get <key> [range_end]", "Gets a key or a range of keys.", KvCommands.GetAsync, KvRequests.GetFlags),
        new("put <key> <value>", "Puts a value under a key.", KvCommands.PutAsync, KvRequests.PutFlags)
        {
            Description =
                "An omitted value is read from standard input. Put -- before a value that starts with a dash:\n\n"
                + "$ put <key> -- <value>\n$ put -- <key> <value>",
        },
        new("del <key> [range_end]", "Deletes a key or a range of keys.", KvCommands.DeleteAsync, KvRequests.DeleteFlags),
        new("txn", "Runs a conditional transaction.", TxnCommand.RunAsync, TxnCommand.Flags)
        {
            Description =
                "Reads comparisons, success requests and failure requests, one per line;\n"
                + "an empty line ends each of the three parts:\n\n"
                + "mod(\"key1\") > \"0\"\n\nput key1 \"overwritten\"\n\nput key1 \"created\"\nput key2 \"another\"\n",
        },
        new("export <prefix>", "Prints a prefix as JSON Lines.", ExportCommand.RunAsync, ExportCommand.Flags)
        {
            YieldsPrefixes = true,
        },
        new("import <filename>", "Writes the keys of an export.", ImportCommand.RunAsync, ImportCommand.Flags)
        {
            Description = ImportCommand.Description,
        },
        new("events <persistence-id>", "Prints an actor's journal.", EventsCommand.RunAsync, EventsCommand.Flags)
        {
            YieldsPrefixes = true,
        },
        new("compaction <revision>", "Discards history before a revision.", KvCommands.CompactAsync,
            CtlFlag.Switch("physical", "Wait until the history is removed from disk.")),
        new("watch [key] [range_end] [--] [command arg1 ...]", "Prints the events of a key or a range of keys.", WatchCommand.RunAsync, WatchArguments.Flags),
        CtlCommand.Group("lease", "Manages leases.",
            new("grant <ttl>", "Grants a lease.", LeaseCommands.GrantAsync),
            new("revoke <leaseID>", "Revokes a lease and deletes its keys.", LeaseCommands.RevokeAsync),
            new("timetolive <leaseID>", "Shows a lease's remaining TTL.", LeaseCommands.TimeToLiveAsync, LeaseCommands.TimeToLiveFlags),
            new("list", "Lists all leases.", LeaseCommands.ListAsync),
            new("keep-alive <leaseID>", "Keeps a lease alive.", LeaseCommands.KeepAliveAsync, LeaseCommands.KeepAliveFlags)),
    ];

    private static IEnumerable<CtlCommand> Cluster() =>
    [
        CtlCommand.Group("member", "Manages cluster membership.",
            new("add <memberName>", "Adds a member.", MemberCommands.AddAsync, MemberCommands.AddFlags),
            new("remove <memberID>", "Removes a member.", MemberCommands.RemoveAsync),
            new("update <memberID>", "Changes a member's peer URLs.", MemberCommands.UpdateAsync, MemberCommands.UpdateFlags),
            new("list", "Lists all members.", MemberCommands.ListAsync, MemberCommands.ListFlags)
            {
                Description = "In the simple format: id, status, name, peer URLs, client URLs, whether it is a learner.",
            },
            new("promote <memberID>", "Promotes a learner to a voting member.", MemberCommands.PromoteAsync,
                MemberCommands.PromoteFlags),
            new("safe-to-stop [memberID or name]", "Checks whether a member can stop without a loss of quorum.", SafeToStopCommand.RunAsync, SafeToStopCommand.Flags)
            {
                Description =
                    "Prints the readiness of each member and the cluster's failure tolerance, and exits with 0 only if the stop is safe.\n"
                    + "Without an argument it checks the member at the endpoint. etcd does not support this command.",
            }),
        new("endpoint <subcommand>", "Queries individual endpoints.", run: null)
        {
            Inherited = [EndpointCommands.Cluster],
            Children =
            [
                new("health", "Checks the health of each endpoint.", EndpointCommands.HealthAsync),
                new("status", "Shows the status of each endpoint.", EndpointCommands.StatusAsync),
                new("hashkv", "Shows the hash of each endpoint's history.", EndpointCommands.HashKvAsync, EndpointCommands.HashFlags),
            ],
        },
        CtlCommand.Group("alarm", "Manages alarms.",
            new("disarm", "Clears all alarms.", MaintenanceCommands.DisarmAsync, MaintenanceCommands.Fence),
            new("list", "Lists all alarms.", MaintenanceCommands.AlarmsAsync)),
        new("top [prefix]", "Shows usage by key prefix and by client.", TopCommand.RunAsync, TopCommand.Flags) { Description = TopCommand.Description, YieldsPrefixes = true },
        QuotaCommands.Group(),
        new("defrag", "Reclaims unused disk space on the endpoints.", MaintenanceCommands.DefragAsync, MaintenanceCommands.DefragFlags),
        new("move-leader <memberID>", "Transfers leadership to another member.", MaintenanceCommands.MoveLeaderAsync),
        CtlCommand.Group("snapshot", "Manages snapshots.",
            new("save <filename>", "Saves a snapshot of the endpoint to a file.", SnapshotCommands.SaveAsync),
            new("restore <filename>", "Creates a data directory from a snapshot.", SnapshotCommands.RestoreAsync, SnapshotCommands.RestoreFlags),
            new("status <filename>", "Shows hash, revision, keys and size of a snapshot.", SnapshotCommands.StatusAsync)),
        new("standby <subcommand>", "Inspects and promotes a cluster that follows another.", run: null)
        {
            YieldsPrefixes = true,
            Children =
            [
                new("status", "Shows the phase, lag and problems of a standby, and exits with 0 if there are none.", StandbyStatusCommand.RunAsync),
                new("promote", "Makes a standby writable in place of its source.", StandbyPromoteCommand.RunAsync, StandbyPromoteCommand.Flags)
                {
                    Description = StandbyPromoteCommand.Description,
                },
                new("detach", "Makes a standby an independent cluster, without touching its source.", StandbyDetachCommand.RunAsync, StandbyDetachCommand.Flags)
                {
                    Description = StandbyDetachCommand.Description,
                },
            ],
        },
        CtlCommand.Group("downgrade", "Manages cluster downgrades.",
            new("validate <TARGET_VERSION>", "Checks whether a downgrade is possible.", MaintenanceCommands.ValidateDowngradeAsync),
            new("enable <TARGET_VERSION>", "Starts a downgrade.", MaintenanceCommands.EnableDowngradeAsync),
            new("cancel", "Cancels a downgrade.", MaintenanceCommands.CancelDowngradeAsync)),
    ];

    private static IEnumerable<CtlCommand> Concurrency() =>
    [
        new("lock <lockname> [command arg1 ...]", "Holds a lock, while a command runs or until interrupted.", LockCommand.RunAsync, LockCommand.Flags),
        new("elect <election-name> [proposal]", "Campaigns in an election or observes it.", ElectCommand.RunAsync, ElectCommand.Flags),
    ];

    private static IEnumerable<CtlCommand> Access() =>
    [
        CtlCommand.Group("auth", "Manages authentication.",
            new("enable", "Enables authentication.", AuthCommands.EnableAsync),
            new("disable", "Disables authentication.", AuthCommands.DisableAsync),
            new("status", "Shows whether authentication is enabled.", AuthCommands.StatusAsync)),
        CtlCommand.Group("user", "Manages users.",
            new("add <user name or user:password>", "Adds a user.", UserCommands.AddAsync, UserCommands.AddFlags),
            new("delete <user name>", "Deletes a user.", UserCommands.DeleteAsync),
            new("get <user name>", "Shows the roles of a user.", UserCommands.GetAsync, UserCommands.GetFlags),
            new("list", "Lists all users.", UserCommands.ListAsync),
            new("passwd <user name>", "Changes the password of a user.", UserCommands.PasswordAsync, UserCommands.PasswordFlags),
            new("grant-role <user name> <role name>", "Grants a role to a user.", UserCommands.GrantAsync),
            new("revoke-role <user name> <role name>", "Revokes a role from a user.", UserCommands.RevokeAsync)),
        CtlCommand.Group("role", "Manages roles and their permissions.",
            new("add <role name>", "Adds a role.", RoleCommands.AddAsync),
            new("delete <role name>", "Deletes a role.", RoleCommands.DeleteAsync),
            new("get <role name>", "Shows the permissions of a role.", RoleCommands.GetAsync),
            new("list", "Lists all roles.", RoleCommands.ListAsync),
            new("grant-permission <role name> <permission type> <key> [endkey]", "Grants a role access to keys.", RoleCommands.GrantAsync, RoleCommands.PermissionFlags),
            new("revoke-permission <role name> <key> [endkey]", "Revokes a permission from a role.", RoleCommands.RevokeAsync, RoleCommands.PermissionFlags)),
    ];

    private static CtlCommand Check() => CtlCommand.Group("check", "Runs load tests.",
        new("perf", "Checks write throughput and latency.", CheckCommands.PerfAsync, CheckCommands.PerfFlags),
        new("datascale", "Measures memory use for a data set.", CheckCommands.DatascaleAsync, CheckCommands.DatascaleFlags));
}
