using System.Globalization;
using ActorEtcd.Host.Client.EtcdClient;
using ActorEtcd.Host.Client.Text;

namespace ActorEtcd.Host.Tools.Bench;

/// <summary>The options of a benchmark run. Names follow etcd's benchmark tool where it has an equivalent.</summary>
internal sealed record BenchOptions
{
    private static readonly FlagDialect Dialect = new(
        static message => new FormatException(message), static name => $"unknown flag --{name}", static name => $"--{name} needs a value")
    {
        IsInterspersed = true,
        HasTerminator = false,
        AllowsAnyDashes = true,
    };

    // Command aliases from etcd's benchmark tool.
    private static readonly Dictionary<string, string> OtherNames = new()
    {
        ["txn-put"] = "txn",
        ["lease-keepalive"] = "lease",
    };

    public static readonly string[] Commands = ["put", "range", "txn", "watch", "watch-latency", "lease", "lease-grant", "ready"];

    public required string Command { get; init; }

    public string[] Arguments { get; init; } = [];

    public ClientEndpoint[] Endpoints { get; init; } = [ClientEndpoint.Parse("127.0.0.1:2379")];

    public string Certificate { get; init; } = "";

    public string Key { get; init; } = "";

    public string Authorities { get; init; } = "";

    /// <summary>Credentials as <c>name:password</c>; empty for no authentication.</summary>
    public string User { get; init; } = "";

    /// <summary>The auth token obtained for <see cref="User"/>.</summary>
    public string? Token { get; init; }

    public int Connections { get; init; } = 1;

    public int Clients { get; init; } = 1;

    public long Total { get; init; } = 10_000;

    public long Warmup { get; init; }

    public long Rate { get; init; }

    public int KeySize { get; init; } = 8;

    public int ValueSize { get; init; } = 8;

    public long KeySpaceSize { get; init; } = 1;

    public bool SequentialKeys { get; init; }

    public bool RandomValues { get; init; }

    public bool Serializable { get; init; }

    public long Limit { get; init; }

    public bool KeysOnly { get; init; }

    public bool CountOnly { get; init; }

    public int TxnOps { get; init; } = 1;

    public int Streams { get; init; } = 1;

    public int WatchersPerStream { get; init; } = 1;

    /// <summary>Every watcher watches the whole key space.</summary>
    public bool Prefix { get; init; }

    /// <summary>Whether to renew existing leases instead of granting one per client.</summary>
    public bool Existing { get; init; }

    public int TtlSeconds { get; init; } = 3600;

    public int[] ServerProcessIds { get; init; } = [];

    public int Seed { get; init; } = 1;

    public TimeSpan Timeout { get; init; } = TimeSpan.FromSeconds(60);

    public bool Json { get; init; }

    public bool UsesTls(ClientEndpoint endpoint) => endpoint.IsSecure ?? Certificate.Length + Authorities.Length > 0;

    /// <summary>
    /// Parses the arguments after "bench". Throws <see cref="FormatException"/> with a one-line message if they are invalid.
    /// </summary>
    public static BenchOptions Parse(IReadOnlyList<string> args)
    {
        args = args is [var other, ..] && OtherNames.TryGetValue(other, out string? own) ? [own, .. args.Skip(1)] : args;
        if (args.Count == 0 || !Commands.Contains(args[0]))
        {
            throw new FormatException("bench needs one of: " + string.Join(", ", Commands));
        }

        var options = new BenchOptions { Command = args[0] };
        var positional = Dialect.Parse(BenchFlag.All, args.Skip(1), (flag, name, value) => options = flag.Apply(options, new(name, value)));
        return (options with { Arguments = [.. positional] }).Checked();
    }

    private BenchOptions Checked()
    {
        if (Connections < 1 || Clients < 1 || Total < 1 || KeySpaceSize < 1 || KeySize < 1 || Endpoints.Length == 0)
        {
            throw new FormatException(
                "--conns, --clients, --total, --key-size, --key-space-size and --endpoints must not be 0");
        }

        int digits = (KeySpaceSize - 1).ToString(CultureInfo.InvariantCulture).Length;
        if (digits > KeySize)
        {
            throw new FormatException($"{KeySpaceSize} keys do not fit --key-size={KeySize}");
        }

        if (TxnOps > KeySpaceSize && Command == "txn")
        {
            throw new FormatException($"--txn-ops={TxnOps} needs as many keys in --key-space-size");
        }

        if (Command is "watch" or "watch-latency" && ValueSize < Watchers.MarkSize)
        {
            return this with { ValueSize = Watchers.MarkSize };
        }

        return this;
    }
}
