using ActorEtcd.Host.Protos.Mvccpb;
using Google.Protobuf;

namespace ActorEtcd.Host.Tools.GrpcProxy.Leasing;

/// <summary>
/// A cached key that only this proxy may change. Guarded by the table's lock. Invariant: while no write is in flight,
/// <see cref="Pair"/> matches the cluster at every revision from <see cref="AsOf"/> on, as long as the leasing key created at
/// <see cref="Revision"/> exists.
/// </summary>
internal sealed class OwnedKey(ByteString key, long revision, KeyValue? pair)
{
    private const int Overhead = 400;

    public ByteString Key => key;

    /// <summary>The leasing key's create revision, which uniquely identifies this ownership.</summary>
    public long Revision { get; } = revision;

    /// <summary>The cached key-value, or null if the key does not exist. Never mutated.</summary>
    public KeyValue? Pair { get; private set; } = pair;

    public long AsOf { get; private set; } = revision;

    /// <summary>The number of in-flight writes through this proxy. The cached value is not served while it is non-zero.</summary>
    public int Writes { get; set; }

    /// <summary>Whether ownership has been lost or released.</summary>
    public bool IsLost { get; set; }

    public LinkedListNode<OwnedKey>? Use { get; set; }

    public long Size => Overhead + (2 * key.Length) + (Pair?.Value.Length ?? 0);

    /// <summary>Updates the cached value. Responses can arrive out of order, so the highest revision wins.</summary>
    public void Settle(long revision, KeyValue? pair)
    {
        if (revision > AsOf)
        {
            (AsOf, Pair) = (revision, pair);
        }
    }
}
