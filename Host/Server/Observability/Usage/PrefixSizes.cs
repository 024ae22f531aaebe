using ActorEtcd.Store;

namespace ActorEtcd.Host.Server.Observability.Usage;

/// <summary>The sizes of the keys with one prefix, in disjoint rows that add up to the total.</summary>
/// <param name="Expanded">The nested prefixes that are split into rows, outermost first. Their own rows hold what remains.</param>
/// <param name="IsTruncated">Whether small rows were merged into their parent.</param>
/// <param name="Records">The records that the scan read.</param>
internal sealed record PrefixSizes(
    KeySize Total, IReadOnlyDictionary<Bytes, KeySize> Rows, IReadOnlyList<Bytes> Expanded, bool IsTruncated, long Records);
