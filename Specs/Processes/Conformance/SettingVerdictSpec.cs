using System.Diagnostics;
using ActorEtcd.Host.Config;
using ActorEtcd.Host.Server.Config;
using ActorEtcd.Specs.Processes.Support;
using ActorEtcd.Specs.Support;
using Xunit;
using Xunit.Abstractions;

namespace ActorEtcd.Specs.Processes.Conformance;

/// <summary>
/// The values that people and templates produce, for each of etcd's settings, as a flag, a variable and a YAML field.
/// Where a member refuses one, a real etcd must not serve with it, unless from-etcd.md lists the difference.
/// </summary>
public sealed class SettingVerdictSpec(ITestOutputHelper output)
{
    private static readonly TimeSpan Within = TimeSpan.FromSeconds(60);

    /// <summary>What templates write for an unset variable.</summary>
    private static readonly string[] Unset = ["", " ", "''", "null", "None", "<no value>", "${UNSET}"];

    private static readonly string[] Numbers =
        ["0", "-1", "+5", "010", "1e+06", "1.0", "'5'", "1_000", "8Gi", "1073741824", "4294967296"];

    private static readonly string[] Switches = ["True", "TRUE", "1", "yes", "off", "'true'", "false "];
    private static readonly string[] Times = ["0", "5", "-1", "-1s", "1.5h", "1d", "'5s'", "876000h"];
    private static readonly string[] Texts = ["0", "+1", "false", "1h", "a,b", "a,", "[]", "[a]", "*"];

    private static readonly string[] Urls =
    [
        "http://127.0.0.1:PORT/", "http://127.0.0.1:PORT,", " http://127.0.0.1:PORT", "HTTP://127.0.0.1:PORT",
        "127.0.0.1:PORT", "http://127.0.0.1", "http://127.0.0.1:", "http://:PORT", "[http://127.0.0.1:PORT]",
    ];

    private enum Source
    {
        Flag,
        Variable,
        Field,
    }

    [Fact]
    public async Task Value_that_a_member_refuses_does_not_start_etcd_either()
    {
        var seed = SpecEnvironment.NextSeed();
        output.WriteLine($"seed {seed}");
        var random = new Random(seed);
        using var folder = new TempDir();
        var (client, peer, spare) = (FreePorts.Next(), FreePorts.Next(), FreePorts.Next());
        var known = await FlagsOfEtcdAsync();
        var refused = (
            from flag in known
            from value in ValuesOf(flag)
            from source in Enum.GetValues<Source>()
            let text = value.Replace("PORT", $"{spare}", StringComparison.Ordinal)
            let start = new Start(flag, text, source, client, peer)
            let reason = start.Refusal(folder.Path)
            where reason is not null && !IsListed(start, reason)
            select (Start: start, Reason: reason)).ToArray();

        // Each start of etcd takes time, so the brief run draws a sample.
        random.Shuffle(refused);
        var differences = new List<string>();
        foreach (var (start, reason) in refused.Take(SpecEnvironment.Length(brief: 80, full: refused.Length)))
        {
            if (await start.ServesInEtcdAsync() && !await IsIgnoredByEtcdAsync(start))
            {
                differences.Add($"{start.Source} {start.Flag.Name}=[{start.Value}]: {reason}");
            }
        }

        Assert.True(await new Start(known.First(), "m", Source.Field, client, peer).ServesInEtcdAsync());
        Assert.True(differences.Count == 0, $"etcd serves with:\n{string.Join('\n', differences)}");
    }

    [Theory]
    [InlineData("4294967295", "876000h")]
    [InlineData("0", "-1s")]
    public async Task Member_serves_with_extreme_values_in_all_settings_that_accept_them(string number, string time)
    {
        using var folder = new TempDir();
        var (client, peer) = (FreePorts.Next(), FreePorts.Next());
        var accepted =
            from flag in await FlagsOfEtcdAsync()
            where flag.Kind is FlagKind.Number or FlagKind.Signed or FlagKind.Duration
            let value = flag.Kind == FlagKind.Duration ? time : number
            where new Start(flag, value, Source.Flag, client, peer).Refusal(folder.Path) is null
            select $"--{flag.Name}={value}";

        await using var server = await SingleServer.StartAsync(ServerKind.ActorEtcd, [.. accepted]);
        await MemberProcess.ProbeAsync(server.Channel);
    }

    // Some flags have no field in etcd's file, which then takes even a mapping there.
    private static async Task<bool> IsIgnoredByEtcdAsync(Start start)
        => start.Source == Source.Field && await (start with { Value = "{a: b}" }).ServesInEtcdAsync();

    private static bool IsListed(Start start, string reason) => start.Flag.IsProtective
        || start is { Flag.Name: "name", Value: " " }
        || start.Value.EndsWith(':')
        || reason.Contains("URL has no host", StringComparison.Ordinal);

    private static IEnumerable<string> ValuesOf(FlagDefinition flag) => Unset.Concat(flag.Kind switch
    {
        FlagKind.Number or FlagKind.Signed => Numbers,
        FlagKind.Switch => Switches,
        FlagKind.Duration => Times,
        FlagKind.Urls or FlagKind.UrlsOrNone or FlagKind.Origins => Urls,
        _ => Texts,
    });

    // Discovery would make etcd look up the values as host names.
    private static async Task<FlagDefinition[]> FlagsOfEtcdAsync()
    {
        await using var etcd = new ChildProcess(new ProcessStartInfo(EtcdProcess.Binary), ["--help"]);
        await etcd.ExitCodeAsync();
        var words = etcd.Log.Split().ToHashSet();
        return
        [
            .. ServerFlags.All.Where(flag => words.Contains($"--{flag.Name}")
                && flag.Name is not ("help" or "version" or "config-file")
                && !flag.Name.StartsWith("discovery", StringComparison.Ordinal)),
        ];
    }

    /// <summary>A start of one member on loopback, in which one setting has the value.</summary>
    private sealed record Start(FlagDefinition Flag, string Value, Source Source, int ClientPort, int PeerPort)
    {
        public string? Refusal(string folder)
        {
            var (arguments, variables) = Write(folder);
            try
            {
                var options = ServerOptionsReader.Read(
                    FlagParser.Parse(ServerFlags.All, arguments, variables, static _ => { }));
                IneffectiveFlags.WarningsFor(options);
                ServerOptionsReader.CheckBootstrap(options);
                return null;
            }
            catch (ConfigException refusal)
            {
                return refusal.Message;
            }
        }

        public async Task<bool> ServesInEtcdAsync()
        {
            using var folder = new TempDir();
            var (arguments, variables) = Write(folder.Path);
            var program = new ProcessStartInfo(EtcdProcess.Binary) { WorkingDirectory = folder.Path };
            await using var etcd = new ChildProcess(program, arguments, variables);
            var serves = false;
            await Poll.UntilAsync($"etcd's verdict on {Flag.Name}={Value}", Within, () => Task.FromResult(
                (serves = etcd.Log.Contains("ready to serve client", StringComparison.Ordinal)) || !etcd.IsRunning));
            return serves;
        }

        private (string[] Arguments, Dictionary<string, string> Variables) Write(string folder)
        {
            Dictionary<string, string> settings = new()
            {
                ["data-dir"] = Path.Combine(folder, "data"),
                ["listen-client-urls"] = $"http://127.0.0.1:{ClientPort}",
                ["advertise-client-urls"] = $"http://127.0.0.1:{ClientPort}",
                ["listen-peer-urls"] = $"http://127.0.0.1:{PeerPort}",
                ["initial-advertise-peer-urls"] = $"http://127.0.0.1:{PeerPort}",
                ["name"] = "m",
                ["heartbeat-interval"] = "10",
                ["election-timeout"] = "100",
                [Flag.Name] = Value,
            };
            if (Source == Source.Field)
            {
                var file = Path.Combine(folder, "etcd.yml");
                File.WriteAllLines(file, settings.Select(static one => $"{FieldOf(one.Key)}: {one.Value}"));
                return ([$"--config-file={file}"], []);
            }

            Dictionary<string, string> variables = [];
            if (Source == Source.Variable && settings.Remove(Flag.Name))
            {
                variables[Flag.EnvironmentVariable] = Value;
            }

            return ([.. settings.Select(static one => $"--{one.Key}={one.Value}")], variables);
        }

        private static string FieldOf(string flag) => (
            from section in ConfigFile.Sections
            from one in section.Value
            where one.Value == flag
            select $"{section.Key}:\n  {one.Key}").FirstOrDefault(flag);
    }
}
