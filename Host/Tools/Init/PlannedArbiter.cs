using ActorEtcd.Host.Client.Tls;
using ActorEtcd.Host.Config;
using ActorEtcd.Host.Member.Arbiter;
using ActorEtcd.Persistence.Files;

namespace ActorEtcd.Host.Tools.Init;

/// <summary>The arbiter of a new pair. Both folders get its settings and copies of its files.</summary>
internal sealed class PlannedArbiter
{
    private static readonly Dictionary<string, string> FileNames = new()
    {
        ["arbiter-cacert"] = "arbiter-ca.pem",
        ["arbiter-cert"] = "arbiter.pem",
        ["arbiter-key"] = "arbiter-key.pem",
        ["arbiter-password-file"] = "arbiter-password",
    };

    private readonly List<(string Name, string Value)> _settings = [];
    private readonly List<(string Name, byte[] Content)> _files = [];
    private readonly bool _isBucket;

    private PlannedArbiter(FlagValues flags, ArbiterSettings arbiter)
    {
        _isBucket = arbiter.Bucket is not null;
        foreach (var flag in Flags.Select(static flag => flag.Name).Where(flags.IsChanged))
        {
            var value = flags.Text(flag);
            if (FileNames.TryGetValue(flag, out var file))
            {
                // The password may have come through a pipe.
                var source = flag == "arbiter-password-file" ? arbiter.PasswordFile! : new SecretFile(value);
                _files.Add((file, source.Read()));
                value = MemberFolder.OnHost + file;
            }

            _settings.Add(value.Any(static one => char.IsControl(one) || one is '"' or '\\' or '$' or '`')
                ? throw new ConfigException($"--{flag} has a character that etcd.conf cannot hold, such as \" or $")
                : (flag.ToUpperInvariant().Replace('-', '_'), value));
        }
    }

    public static IEnumerable<FlagDefinition> Flags => ServerFlags.All.Where(static flag => flag.Section == "Arbiter");

    /// <returns>Null without <c>--arbiter</c>.</returns>
    public static PlannedArbiter? Read(FlagValues flags, PlannedMember[] members)
    {
        var own = members.Select(static member => member.ClientUrl);
        if (ArbiterSettings.Read("--", flags.Text, hasPreVote: true, own) is not { } arbiter)
        {
            return Array.Find(ArbiterSettings.CredentialNames, flags.IsChanged) is { } unused
                ? throw new ConfigException($"--{unused} needs --arbiter")
                : null;
        }

        var hosts = arbiter.Endpoints.Select(static endpoint => endpoint.Host).Distinct().ToArray();
        if (Array.Find(members, member => !member.IsLoopback && hosts.SequenceEqual([member.Host])) is { } shared)
        {
            throw new ConfigException($"--arbiter would fail together with {shared.Name}; put it on a third machine");
        }

        return members.Length == 2
            ? new PlannedArbiter(flags, arbiter)
            : throw new ConfigException("--arbiter is for exactly two members; three or more need none");
    }

    public static bool IsSetIn(MemberFolder member) => member.Find("ARBITER") is { Length: > 0 };

    public static bool Owns(string path) => FileNames.ContainsValue(Path.GetFileName(path));

    /// <summary>For a machine whose keys are revoked: <c>init</c> has not issued those for the arbiter.</summary>
    public static string NoteOnLeak(string cluster) => MemberFolder.In(cluster).Any(IsSetIn)
        ? "\n\nThat machine also had the arbiter's credentials. If they may have leaked, replace them at the arbiter,\n"
            + "in the members' folders and on the hosts."
        : "";

    /// <returns>The steps of a new cluster, with those of a pair.</returns>
    public string AddTo(string cluster, string steps)
    {
        var members = MemberFolder.In(cluster);
        foreach (var member in members)
        {
            _files.ForEach(file => DurableFiles.Replace(Path.Combine(member.Location, file.Name), file.Content));
            _settings.ForEach(setting => member.Set(setting.Name, setting.Value));
        }

        var credentials = _isBucket
            ? "Unless the hosts have an AWS role, first add AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY\n"
                + "to each member's etcd.conf.\n\n"
            : "";
        return $"""
            {credentials}{steps}

            The arbiter has not been contacted. This succeeds once it protects the pair:
                etcdctl member safe-to-stop {members[0].Name} --wait 1m
            """;
    }
}
