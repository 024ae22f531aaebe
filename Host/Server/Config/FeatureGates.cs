using ActorEtcd.Host.Client.Text;
using ActorEtcd.Host.Config;

namespace ActorEtcd.Host.Server.Config;

/// <summary>etcd's feature gates (<c>--feature-gates</c>), and the older flags that set individual gates.</summary>
internal sealed class FeatureGates
{
    public const string InitialCorruptCheck = "InitialCorruptCheck";
    public const string CompactHashCheck = "CompactHashCheck";
    public const string SetMemberLocalAddr = "SetMemberLocalAddr";
    public const string PriorityRequest = "PriorityRequest";

    private const string AllAlpha = "AllAlpha";
    private const string AllBeta = "AllBeta";

    // The notice says why a gate has no effect here; it is null if the gate has one.
    private static readonly (string Name, bool Default, bool IsAlpha, string? Notice)[] Known =
    [
        (InitialCorruptCheck, false, true, null),
        (CompactHashCheck, false, true, null),
        (SetMemberLocalAddr, false, true, null),
        (PriorityRequest, false, true, null),
        ("StopGRPCServiceOnDefrag", false, true, "defragmentation does not block requests."),
        ("TxnModeWriteWithSharedBuffer", true, false, "the store is not bbolt."),
        ("LeaseCheckpoint", false, true, "leases are always checkpointed."),
        ("LeaseCheckpointPersist", false, true, "lease checkpoints are always persisted."),
        ("FastLeaseKeepAlive", true, false, "the leader always renews leases in memory."),
        ("NonBlockingDefrag", true, false, "defragmentation does not block requests."),
    ];

    private static readonly (string Flag, string Feature)[] OldFlags =
    [
        ("experimental-stop-grpc-service-on-defrag", "StopGRPCServiceOnDefrag"),
        ("experimental-initial-corrupt-check", InitialCorruptCheck),
        ("experimental-compact-hash-check-enabled", CompactHashCheck),
        ("experimental-txn-mode-write-with-shared-buffer", "TxnModeWriteWithSharedBuffer"),
        ("experimental-enable-lease-checkpoint", "LeaseCheckpoint"),
        ("experimental-enable-lease-checkpoint-persist", "LeaseCheckpointPersist"),
    ];

    /// <summary>All gates at their defaults.</summary>
    public static readonly FeatureGates Default = new([]);

    private readonly Dictionary<string, bool> _given;

    private FeatureGates(Dictionary<string, bool> given) => _given = given;

    /// <summary>The names that may be given.</summary>
    public static IEnumerable<string> Names => Known.Select(static feature => feature.Name);

    /// <summary>The gates, for the help text.</summary>
    public static string Help =>
        $"{string.Join(", ", Known.Where(static gate => gate.Notice is null).Select(static gate => gate.Name))}. Accepted without effect: "
        + $"{string.Join(", ", Known.Where(static gate => gate.Notice is not null).Select(static gate => $"{gate.Name} ({gate.Notice!.TrimEnd('.')})"))}.";

    /// <summary>Every feature with its stage, and whether it is on and has an effect.</summary>
    public IEnumerable<(string Name, string Stage, bool IsOn)> All
        => Known.Select(feature => (feature.Name, feature.IsAlpha ? "ALPHA" : "BETA", feature.Notice is null && IsEnabled(feature.Name)));

    /// <summary>A warning for each gate without effect that <c>--feature-gates</c> names. The older flags have their own.</summary>
    public IEnumerable<string> WarningsFor(FlagValues flags) => Known
        .Where(gate => gate.Notice is not null && _given.ContainsKey(gate.Name) && !OldFlags.Any(old => old.Feature == gate.Name && flags.IsGiven(old.Flag)))
        .Select(static gate => $"the feature gate {gate.Name} is accepted but has no effect: {gate.Notice}");

    /// <summary>Why the gate has no effect; null if it has one.</summary>
    public static string? NoticeOf(string name) => Known.Single(known => known.Name == name).Notice;

    public bool IsEnabled(string name)
    {
        var feature = Known.Single(known => known.Name == name);
        return _given.TryGetValue(name, out var isOn) ? isOn
            : _given.TryGetValue(feature.IsAlpha ? AllAlpha : AllBeta, out var all) ? all
            : feature.Default;
    }

    /// <exception cref="ConfigException">A feature is unknown, or is set by both a gate and a flag.</exception>
    public static FeatureGates Read(FlagValues flags)
    {
        var given = Read(flags.Text("feature-gates"), isFlag: flags.File is null);
        foreach (var (flag, feature) in OldFlags.Where(old => flags.IsGiven(old.Flag)))
        {
            var isOn = flags.Switch(flag);
            if (!given.TryAdd(feature, isOn))
            {
                throw new ConfigException(
                    $"cannot specify both flags: --{flag}={Go(isOn)} and --feature-gates={feature}={Go(given[feature])} at the same time, "
                    + $"please just use --feature-gates={feature}={Go(given[feature])}");
            }
        }

        var gates = new FeatureGates(given);
        return gates.IsEnabled("LeaseCheckpoint") || !gates.IsEnabled("LeaseCheckpointPersist")
            ? gates
            : throw new ConfigException("enabling feature gate LeaseCheckpointPersist requires enabling feature gate LeaseCheckpoint");
    }

    // etcd exits with the code for an invalid command line here.
    private static Dictionary<string, bool> Read(string text, bool isFlag)
    {
        try
        {
            return Parse(text);
        }
        catch (ConfigException wrong) when (isFlag)
        {
            throw new ConfigException($"invalid value \"{text}\" for flag -feature-gates: {wrong.Message}", ConfigException.Unreadable);
        }
    }

    private static Dictionary<string, bool> Parse(string text)
    {
        var given = new Dictionary<string, bool>();
        foreach (var part in text.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries))
        {
            var equals = part.IndexOf('=', StringComparison.Ordinal);
            if (equals < 0)
            {
                throw new ConfigException($"missing bool value for {part}");
            }

            var written = part[..equals].Trim();
            string[] gates = [.. Names, AllAlpha, AllBeta];
            var name = FixedChoices.Find(gates, written)
                ?? throw new ConfigException($"unrecognized feature gate: {written}; {FixedChoices.Expected(gates)}");
            var value = part[(equals + 1)..].Trim();
            given[name] = GoText.ParseBool(value) is { } isOn
                ? isOn
                : throw new ConfigException($"invalid value of {name}={value}: expected true or false");
        }

        return given;
    }

    private static string Go(bool value) => value ? "true" : "false";
}
