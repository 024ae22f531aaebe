using System.Collections.Immutable;
using System.Text;
using ActorEtcd.Messages;
using ActorEtcd.Store;

namespace ActorEtcd.Specs.Host.Member.Standby.Histories;

/// <summary>A key of the reference. No value but a heartbeat's is written twice.</summary>
internal readonly record struct TrueKey(string Value, long LeaseId, long Created, long Modified);

/// <summary>The state of a source after an acknowledged write. A restore starts a branch, so the states form a tree.</summary>
/// <param name="Write">What led here from the parent.</param>
/// <param name="Marker">The revision to which the last restore with a bump raised this branch; otherwise 0.</param>
internal sealed record Truth(
    Truth? Parent,
    RaftCommand? Write,
    TimeSpan At,
    long Revision,
    ImmutableSortedDictionary<string, TrueKey> Keys,
    ImmutableSortedDictionary<long, long> Ttls,
    long Marker)
{
    public static Truth Empty { get; } = new(
        null, null, TimeSpan.Zero, 1, ImmutableSortedDictionary.Create<string, TrueKey>(StringComparer.Ordinal), ImmutableSortedDictionary<long, long>.Empty, 0);

    /// <summary>This state and all before it, newest first.</summary>
    public IEnumerable<Truth> Past
    {
        get
        {
            for (var state = this; state is not null; state = state.Parent)
            {
                yield return state;
            }
        }
    }

    public static ImmutableSortedDictionary<string, TrueKey> KeysOf(StoreView view, long revision = 0)
    {
        var keys = Empty.Keys.ToBuilder();
        foreach (var record in view.Range(new RangeRequest { Key = "\0", RangeEnd = "\0", Revision = revision }).Kvs)
        {
            var kv = KeyValue.Parse(record.Span);
            keys[Encoding.UTF8.GetString(kv.Key)] = new TrueKey(Encoding.UTF8.GetString(kv.Value), kv.Lease.Value, kv.CreateRevision, kv.ModRevision);
        }

        return keys.ToImmutable();
    }

    public static string Describe(long revision, ImmutableSortedDictionary<string, TrueKey> keys)
        => $"@{revision} {string.Join(' ', keys.Select(static key => $"{key.Key}={key.Value.Value}/{key.Value.LeaseId}/{key.Value.Created}-{key.Value.Modified}"))}";

    public static string Describe(IEnumerable<KeyValuePair<long, long>> ttls) => string.Join(' ', ttls.Select(static lease => $"{lease.Key}:{lease.Value}s"));

    public override string ToString() => Describe(Revision, Keys);
}
