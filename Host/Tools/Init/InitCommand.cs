using System.Security.Cryptography;
using ActorEtcd.Host.Client.Tls;
using ActorEtcd.Host.Client.Tls.Platform;
using ActorEtcd.Host.Config;
using ActorEtcd.Host.Tools.CommandLine;
using ActorEtcd.Host.Tools.Platform;
using ActorEtcd.Persistence;

namespace ActorEtcd.Host.Tools.Init;

/// <summary><c>actor-etcd init</c>: writes the certificates and settings of a secured cluster, offline.</summary>
internal static class InitCommand
{
    private const int ProxyPort = 23790;

    private static readonly CtlCommand[] Commands =
    [
        Command("client USER [--password-login]", "Issue an application's certificate, in DIR/clients/USER."),
        Command("proxy NAME=HOST", "Issue the certificates of a gRPC proxy, in DIR/clients/NAME."),
        Command("member NAME=HOST", "Prepare a further member. First delete the folders of members that were removed."),
        Command("replace NAME=HOST", "Move a member to a new machine, and revoke the keys of the old one."),
        Command(
            "standby NAME --member s1=HOST --member s2=HOST --member s3=HOST",
            "Write a standby that the same clients trust, in DIR/NAME."),
        Command("renew [--san HOST]", "Renew the certificates in DIR, with the same keys and any further names."),
        Command(
            "revoke root | client NAME | member NAME",
            "Lock out all of its certificates. Root and members get new keys."),
        Command("rotate trust | issue | retire", "Replace both CAs and all keys, in these three phases."),
    ];

    private static readonly string Usage = $"""
        Usage:
          actor-etcd init --member m1=HOST --member m2=HOST --member m3=HOST --out DIR
              Write the settings and certificates of a new cluster: DIR/m1 and so on, DIR/admin and DIR/ca.
          actor-etcd init --member m1=HOST --member m2=HOST --arbiter URL --out DIR
              The same for two members, either of which can continue alone.
        {string.Concat(Commands.Select(static one => $"  actor-etcd init {one.Usage} --out DIR\n      {one.Help}\n"))}
        Each prints the remaining commands. None connects to a host. The printed commands use these:
        {TransferCommands.Usage}
        {OldMember.Usage}

        """;

    public static IReadOnlyList<FlagDefinition> Flags { get; } =
    [
        new("member", FlagKind.List, "", "Init", "NAME=HOST[:PORT]. Clients use PORT, or 2379; peers the next port."),
        new("san", FlagKind.List, "", "Init", "A further name or address: HOST for all members, or MEMBER=HOST."),
        new("out", FlagKind.Text, "", "Init", "The cluster's folder."),
        new("days", FlagKind.Number, "365", "Init", "How long certificates are valid. The CAs last ten years."),
        new("password-login", FlagKind.Switch, "false", "Init", "For a client of the JSON API or the gRPC proxy."),
        .. PlannedArbiter.Flags,
        new("help", FlagKind.Switch, "false", "Init", "Show this text."),
        new("h", FlagKind.Switch, "false", "Init", "Show this text."),
    ];

    /// <summary>The commands as completion sees them.</summary>
    public static CtlCommand Tree() => new()
    {
        Inherited = [.. Flags.Select(CtlFlag.Of)],
        Children =
        [
            .. Commands,
            .. TransferCommands.Commands,
            Command("old-member", "Print the id of a replaced member."),
        ],
    };

    /// <summary>Runs with the arguments after "init".</summary>
    public static async Task<int> RunAsync(string[] arguments)
    {
        var isTransfer = TransferCommands.Commands.Any(command => command.Name == arguments.FirstOrDefault());
        try
        {
            if (isTransfer && arguments is not [_, "--help" or "-h"])
            {
                TransferCommands.Run(arguments);
            }
            else if (arguments is ["old-member", var folder, var formerUrl] && Console.IsInputRedirected)
            {
                var old = new OldMember(MemberFolder.At(folder), Console.Error);
                using var input = new StreamReader(StandardInput.Open());
                Array.ForEach(await old.FindAsync(await input.ReadToEndAsync(), formerUrl), Console.WriteLine);
            }
            else
            {
                await Console.Out.WriteLineAsync(Run(arguments, DateTimeOffset.UtcNow));
            }

            return 0;
        }
        catch (Exception failure) when (failure is ConfigException or IOException or UnauthorizedAccessException
            or CryptographicException or ArgumentException)
        {
            await Console.Error.WriteLineAsync($"actor-etcd init: {FileFailure.Of(failure)}");
            return 1;
        }
    }

    /// <returns>The text to print.</returns>
    public static string Run(string[] arguments, DateTimeOffset now)
    {
        var dialect = FlagParser.ToolDialect with { IsInterspersed = true };
        var flags = FlagParser.ParseTool(dialect, Flags, arguments, out var words);
        if (arguments.Length == 0 || flags.Switch("help") || flags.Switch("h"))
        {
            return Usage + string.Concat(Flags
                .Where(static flag => flag.Name.Length > 1)
                .Select(static flag => $"\n  --{flag.Name} '{flag.Default}'\n      {flag.Help}"));
        }

        OpenSslLibrary.Require();
        var root = flags.TextOrNull("out") ?? throw new ConfigException("give the cluster's folder as --out DIR");
        var days = (int)flags.Number("days", min: 1, max: CertificateAuthority.LifetimeDays);
        var tasks = new InitTasks(new ClusterFolder(root, now, days) { Names = new(flags.List("san")) });
        PlannedMember[] members = [.. flags.List("member").Select(PlannedMember.Parse)];
        RefuseUnless(words is ["client", ..], "password-login");
        RefuseUnless(words is not ["client" or "revoke" or "rotate", ..], "san");
        foreach (var flag in PlannedArbiter.Flags)
        {
            RefuseUnless(words is [], flag.Name);
        }

        var arbiter = PlannedArbiter.Read(flags, members);
        var steps = (words, members.Length) switch
        {
            ([], > 0) => tasks.Create(members),
            (["standby", var name], > 0) => tasks.Standby(name, members),
            (["member", var text], _) => tasks.Member(PlannedMember.Parse(text), members, replaces: false),
            (["replace", var text], _) => tasks.Member(PlannedMember.Parse(text), members, replaces: true),
            (["client", var user], 0) => tasks.Client(user, flags.Switch("password-login")),
            (["proxy", var text], 0) => tasks.Proxy(PlannedMember.Parse(text, "proxy", ProxyPort)),
            (["renew"], 0) => tasks.Renew(),
            (["revoke", "root"], 0) => tasks.Revoke(Holder.Root),
            (["revoke", "client" or "proxy", var name], 0) => tasks.Revoke(new(name, IsMember: false)),
            (["revoke", "member", var name], 0) => tasks.Revoke(new(name, IsMember: true)),
            (["rotate"] or ["rotate", _], 0) => tasks.Rotate(words.ElementAtOrDefault(1)),
            _ => throw new ConfigException($"give either --member flags or one of these commands.\n\n{Usage}"),
        };
        var revokesMachine = words is ["replace", _] or ["revoke", "member", _];
        return arbiter?.AddTo(root, steps) ?? steps + (revokesMachine ? PlannedArbiter.NoteOnLeak(root) : "");

        void RefuseUnless(bool applies, string flag)
        {
            if (flags.IsGiven(flag) && !applies)
            {
                throw new ConfigException($"--{flag} does not apply to this command; see 'actor-etcd init --help'");
            }
        }
    }

    private static CtlCommand Command(string usage, string help) => new(usage, help, run: null);
}
