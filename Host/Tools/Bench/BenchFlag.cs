using ActorEtcd.Host.Client.Text;

namespace ActorEtcd.Host.Tools.Bench;

/// <summary>A flag of the load generator. Parsing, help and shell completion all read <see cref="All"/>.</summary>
/// <param name="Placeholder">Stands for the value in the help; empty for a switch.</param>
internal sealed record BenchFlag(string Name, string Placeholder, string Default, string Help, Func<BenchOptions, BenchValue, BenchOptions> Apply) : IFlag
{
    public static readonly BenchFlag[] All =
    [
        new("endpoints", "LIST", "127.0.0.1:2379", "host:port, http(s):// or unix(s)://, comma separated", static (o, v) => o with { Endpoints = v.Endpoints() }),
        new("cert", "FILE", "", "client certificate", static (o, v) => o with { Certificate = v.Text }),
        new("key", "FILE", "", "client private key", static (o, v) => o with { Key = v.Text }),
        new("cacert", "FILE", "", "CA bundle to verify server certificates", static (o, v) => o with { Authorities = v.Text }),
        new("user", "NAME:PASSWORD", "", "user to authenticate as", static (o, v) => o with { User = v.Credentials() }),
        new("conns", "N", "1", "connections, spread over the endpoints", static (o, v) => o with { Connections = v.Small() }),
        new("clients", "N", "1", "concurrent clients, spread over connections", static (o, v) => o with { Clients = v.Small() }),
        new("total", "N", "10000", "requests", static (o, v) => o with { Total = v.Number() }),
        new("warmup", "N", "0", "requests before the measured ones", static (o, v) => o with { Warmup = v.Number() }),
        new("rate", "N", "0", "requests per second at most, 0 = unlimited", static (o, v) => o with { Rate = v.Number() }),
        new("key-size", "N", "8", "bytes of a key", static (o, v) => o with { KeySize = v.Small() }),
        new("val-size", "N", "8", "bytes of a value", static (o, v) => o with { ValueSize = v.Small() }),
        new("key-space-size", "N", "1", "number of different keys", static (o, v) => o with { KeySpaceSize = v.Number() }),
        new("sequential-keys", "", "", "keys in order instead of at random", static (o, v) => o with { SequentialKeys = v.Switch() }),
        new("random-values", "", "", "values of random hexadecimal digits, which compress only by half", static (o, v) => o with { RandomValues = v.Switch() }),
        new("consistency", "l|s", "l", "linearizable or serializable range", static (o, v) => o with { Serializable = v.IsSerializable() }),
        new("limit", "N", "0", "keys a range returns at most, 0 = all", static (o, v) => o with { Limit = v.Number() }),
        new("keys-only", "", "", "a range returns no values", static (o, v) => o with { KeysOnly = v.Switch() }),
        new("count-only", "", "", "a range returns only the number of keys", static (o, v) => o with { CountOnly = v.Switch() }),
        new("txn-ops", "N", "1", "puts in a transaction", static (o, v) => o with { TxnOps = v.Small() }),
        new("streams", "N", "1", "watch streams", static (o, v) => o with { Streams = v.Small() }),
        new("watch-per-stream", "N", "1", "watchers on a stream", static (o, v) => o with { WatchersPerStream = v.Small() }) { Alias = "watchers-per-stream" },
        new("prefix", "", "", "every watcher on all keys instead of on one", static (o, v) => o with { Prefix = v.Switch() }),
        new("put-rate", "N", "", "the same as --rate, for watch", static (o, v) => o with { Rate = v.Number() }),
        new("put-total", "N", "", "the same as --total, for watch", static (o, v) => o with { Total = v.Number() }),
        new("existing", "", "", "renew existing leases instead of granting one per client", static (o, v) => o with { Existing = v.Switch() }),
        new("ttl", "N", "3600", "TTL of lease-grant, in seconds", static (o, v) => o with { TtlSeconds = v.Small() }),
        new("precise", "", "", "accepted for compatibility: figures are always precise", static (o, _) => o),
        new("server-pid", "LIST", "", "local server processes whose CPU time and memory are reported", static (o, v) => o with { ServerProcessIds = v.ProcessIds() }),
        new("seed", "N", "1", "seed of the random keys", static (o, v) => o with { Seed = v.Small() }),
        new("timeout", "N", "60", "seconds to wait for a response or an event", static (o, v) => o with { Timeout = TimeSpan.FromSeconds(v.Small()) }),
        new("json", "", "", "one JSON object instead of text", static (o, v) => o with { Json = v.Switch() }),
    ];

    public static string Usage => $"""
        usage: actor-etcd bench put|range|txn|watch|watch-latency|lease|lease-grant [flags]
               actor-etcd bench ready [flags]                       waits until all endpoints serve
               actor-etcd bench range [KEY [RANGE_END]] [flags]     without KEY: random keys of the key space

        {string.Join('\n', All.Select(static flag => $"  --{flag.Name} {flag.Placeholder}".PadRight(28) + flag.Description))}

        Aliases from etcd's benchmark tool: txn-put for txn, lease-keepalive for lease.
        watch puts as fast as it can; watch-latency puts again when the last watcher has the event, and reports that latency.
        Its after_response_ms_p50 is the median time from a put's response to an event; an earlier event counts as 0.
        With --rate the latency of a request that finds all clients busy counts from the moment it was due.
        """;

    public string? Alias { get; init; }

    public bool IsSwitch => Placeholder.Length == 0;

    public string Description => Default.Length == 0 ? Help : $"{Help,-43} ({Default})";

    public bool IsNamed(string name) => name == Name || name == Alias;
}
