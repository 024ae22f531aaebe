using System.Security.Cryptography;
using ActorEtcd.Host.Config;
using ActorEtcd.Persistence;

namespace ActorEtcd.Host.Tools.Init;

/// <summary><c>actor-etcd init</c>: writes the certificates and settings of a secured cluster, offline.</summary>
internal static class InitCommand
{
    private const string Usage = """
        Usage:
          actor-etcd init --member m1=HOST --member m2=HOST --member m3=HOST --out DIR
              Write the settings and certificates of a new cluster: DIR/m1 and so on, DIR/admin and DIR/ca.
          actor-etcd init client USER [--password-login] --out DIR
              Issue a user's certificate, in DIR/clients/USER.
          actor-etcd init member NAME=HOST --out DIR
              Prepare a further member. First delete the folders of members that were removed.
          actor-etcd init renew --out DIR
              Renew the certificates in DIR, with the same keys. First delete the folders of revoked ones.

        Each prints the remaining commands. None connects to a host or overwrites a key.

        """;

    public static IReadOnlyList<FlagDefinition> Flags { get; } =
    [
        new("member", FlagKind.List, "", "Init", "NAME=HOST[:PORT]. Clients use PORT, or 2379; peers the next port."),
        new("out", FlagKind.Text, "", "Init", "The cluster's folder."),
        new("days", FlagKind.Number, "365", "Init", "How long certificates are valid. The CAs last ten years."),
        new("password-login", FlagKind.Switch, "false", "Init", "For a client of the JSON API or the gRPC proxy."),
        new("help", FlagKind.Switch, "false", "Init", "Show this text."),
        new("h", FlagKind.Switch, "false", "Init", "Show this text."),
    ];

    /// <summary>Runs with the arguments after "init".</summary>
    public static async Task<int> RunAsync(string[] arguments)
    {
        try
        {
            await Console.Out.WriteLineAsync(Run(arguments, DateTimeOffset.UtcNow));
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

        var root = flags.TextOrNull("out") ?? throw new ConfigException("give the cluster's folder as --out DIR");
        var days = (int)flags.Number("days", min: 1, max: CertificateAuthority.LifetimeDays);
        var (folder, next) = (new ClusterFolder(root, now, days), new NextSteps(root));
        PlannedMember[] members = [.. flags.List("member").Select(PlannedMember.Parse)];
        switch (words, members.Length)
        {
            case ([], > 0):
                folder.Create(members);
                return next.AfterCreate(members);
            case (["member", var text], 0):
                var member = PlannedMember.Parse(text);
                folder.AddMember(member);
                return next.AfterMember(member);
            case (["client", var user], 0):
                folder.AddClient(user, flags.Switch("password-login"));
                return next.AfterClient(user, flags.Switch("password-login"));
            case (["renew"], 0):
                return next.AfterRenewal(folder.Renew(), folder.Members());
            default:
                throw new ConfigException("give either --member flags, 'client USER', 'member NAME=HOST' or 'renew'");
        }
    }
}
