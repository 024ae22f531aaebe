using System.Globalization;
using ActorEtcd.Store;

namespace ActorEtcd.Concurrency;

/// <summary>Tells the keys of a <see cref="KeyQueue"/> from the others below its name.</summary>
/// <remarks>The dashboard's page of locks has the same rule for keys with a lease.</remarks>
internal static class Contenders
{
    /// <summary>A lease id that a server has chosen holds a time, so it has at least this many digits.</summary>
    private const int ChosenIdLength = 12;

    /// <param name="kv">A key below the name.</param>
    public static bool Includes(Bytes name, KeyValue kv)
    {
        // Go's client spells the lease in hex, and that of Node.js in decimal.
        var id = kv.Key[(name.Length + 1)..];
        var (hex, plain) = (LeaseIn(id, NumberStyles.AllowHexSpecifier), LeaseIn(id, NumberStyles.None));

        // A holder keeps its place if it writes its key with another lease, as a resumed leader does, or without one.
        var mayHaveMoved = kv.Version > 1 && (hex ?? plain) is not null;
        return kv.Lease.IsNone
            ? mayHaveMoved && id.Length >= ChosenIdLength
            : hex == kv.Lease || plain == kv.Lease || mayHaveMoved;
    }

    private static LeaseId? LeaseIn(ReadOnlySpan<byte> id, NumberStyles style)
    {
        var isNegative = id is [(byte)'-', ..];
        return ulong.TryParse(isNegative ? id[1..] : id, style, CultureInfo.InvariantCulture, out var number)
            ? new LeaseId(unchecked(isNegative ? -(long)number : (long)number))
            : null;
    }
}
