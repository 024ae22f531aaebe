using System.Net;
using System.Text;
using ActorEtcd.Host.Client.EtcdClient;
using ActorEtcd.Host.Protos.Actoretcdpb;
using ActorEtcd.Store;
using Google.Protobuf;

namespace ActorEtcd.Host.Server.Observability.Usage;

/// <summary>Sums sizes, samples and watchers into the three tables of a response.</summary>
internal sealed class UsageTables(Bytes prefix, IReadOnlyList<Bytes> expanded)
{
    /// <summary>The rows kept for each measure of load.</summary>
    public const int RowsPerMeasure = 256;

    private static readonly Func<UsageRow, double>[] Measures =
    [
        static row => row.RequestsPerSecond,
        static row => row.ReceivedBytesPerSecond,
        static row => row.SentBytesPerSecond,
        static row => row.Watchers,
    ];

    private readonly Dictionary<Bytes, UsageRow> _prefixes = [];
    private readonly Dictionary<string, UsageRow> _users = [];
    private readonly Dictionary<IPAddress, UsageRow> _addresses = [];

    public UsageTable Prefixes => TableOf(_prefixes, static name => name);

    public UsageTable Users => TableOf(_users, static name => KeyGroups.Truncate(Encoding.UTF8.GetBytes(name)));

    public UsageTable Addresses => TableOf(_addresses, static address => address.Equals(IPAddress.None)
        ? Bytes.Empty
        : Bytes.FromUtf8((address.IsIPv4MappedToIPv6 ? address.MapToIPv4() : address).ToString()));

    public void Add(IReadOnlyDictionary<Bytes, KeySize> sizes)
    {
        foreach (var (name, size) in sizes)
        {
            var row = RowOf(_prefixes, name);
            (row.LiveBytes, row.HistoryBytes, row.Keys) = size;
        }
    }

    public void Add(LoadMeter meter)
    {
        foreach (var sample in meter.Requests.Recent())
        {
            if (PrefixRow(sample.Key, isBorrowed: true) is { } row)
            {
                row.RequestsPerSecond += sample.MessagesPerSecond;
            }

            foreach (var client in (ReadOnlySpan<UsageRow>)[RowOf(_users, sample.User), AddressRow(sample.Address)])
            {
                client.RequestsPerSecond += sample.MessagesPerSecond;
                client.ReceivedBytesPerSecond += sample.BytesPerSecond;
            }
        }

        foreach (var sample in meter.Responses.Recent())
        {
            RowOf(_users, sample.User).SentBytesPerSecond += sample.BytesPerSecond;
            AddressRow(sample.Address).SentBytesPerSecond += sample.BytesPerSecond;
        }

        foreach (var stream in meter.Streams)
        {
            Add(stream);
        }
    }

    private static UsageRow RowOf<TName>(Dictionary<TName, UsageRow> rows, TName name)
        where TName : notnull
        => rows.TryGetValue(name, out var row) ? row : rows[name] = new UsageRow();

    private static UsageTable TableOf<TName>(Dictionary<TName, UsageRow> rows, Func<TName, Bytes> nameOf)
        where TName : notnull
    {
        var kept = Measures
            .SelectMany(measure => rows.Where(row => measure(row.Value) > 0).OrderByDescending(row => measure(row.Value)).Take(RowsPerMeasure))
            .Concat(rows.Where(static row => row.Value.LiveBytes + row.Value.HistoryBytes > 0))
            .DistinctBy(static row => row.Key);
        var table = new UsageTable { Total = UsageRows.Sum(rows.Values) };
        foreach (var (name, row) in kept)
        {
            row.Name = ByteString.CopyFrom(nameOf(name).Span);
            table.Rows.Add(row);
        }

        return table;
    }

    private void Add(StreamWatchers stream)
    {
        var keys = stream.Keys;
        RowOf(_users, stream.User).Watchers += keys.Count;
        AddressRow(stream.Address).Watchers += keys.Count;
        foreach (var (_, key) in keys)
        {
            if (PrefixRow(key, isBorrowed: false) is { } row)
            {
                row.Watchers++;
            }
        }
    }

    private UsageRow AddressRow(IPAddress? address) => RowOf(_addresses, address ?? IPAddress.None);

    /// <param name="isBorrowed">Whether the key's memory is about to be reused.</param>
    private UsageRow? PrefixRow(Bytes key, bool isBorrowed)
    {
        if (key.IsEmpty || !key.Span.StartsWith(prefix.Span))
        {
            return null;
        }

        var name = KeyGroups.RowOf(key, prefix.Length, expanded);
        return _prefixes.TryGetValue(name, out var row) ? row : RowOf(_prefixes, isBorrowed ? new Bytes(name.ToArray()) : name);
    }
}
