using ActorEtcd.Wire;

namespace ActorEtcd.Store;

/// <summary>All that opening a store needs of a record: everything but its value.</summary>
internal readonly ref struct RecordSummary
{
    private const int Numbers = 8;

    /// <summary>The length of the record's frame.</summary>
    public int Length { get; private init; }

    public long Main { get; private init; }

    public int Sub { get; private init; }

    public bool IsTombstone { get; private init; }

    public Generation Generation { get; private init; }

    public LeaseId Lease { get; private init; }

    public int ValueLength { get; private init; }

    public ReadOnlySpan<byte> Key { get; private init; }

    public Revision Revision => new(Main, Sub);

    public static RecordSummary Of(RecordFrame frame)
    {
        var kv = KeyValue.Parse(frame.Payload);
        return new RecordSummary
        {
            Length = frame.Length,
            Main = frame.Main,
            Sub = frame.Sub,
            IsTombstone = frame.IsTombstone,
            Generation = Generation.Of(kv),
            Lease = kv.Lease,
            ValueLength = kv.Value.Length,
            Key = kv.Key,
        };
    }

    /// <summary>Reads what <see cref="TryWrite"/> wrote, and advances the span.</summary>
    public static RecordSummary Read(scoped ref ReadOnlySpan<byte> source)
    {
        var length = (int)Varint.Read(ref source);
        var main = (long)Varint.Read(ref source);
        var subAndTombstone = Varint.Read(ref source);
        var created = (long)Varint.Read(ref source);
        var version = (long)Varint.Read(ref source);
        var lease = new LeaseId((long)Varint.Read(ref source));
        var valueLength = (int)Varint.Read(ref source);
        var keyLength = (int)Varint.Read(ref source);
        var key = source[..keyLength];
        source = source[keyLength..];
        return new RecordSummary
        {
            Length = length,
            Main = main,
            Sub = (int)(subAndTombstone >> 1),
            IsTombstone = (subAndTombstone & 1) != 0,
            Generation = new Generation(created, version, HasLease: !lease.IsNone),
            Lease = lease,
            ValueLength = valueLength,
            Key = key,
        };
    }

    /// <summary>Advances the span, unless it is too short. A new layout needs a new magic string in the file.</summary>
    public bool TryWrite(scoped ref Span<byte> target)
    {
        if (target.Length < (Numbers * Varint.LengthMax) + Key.Length)
        {
            return false;
        }

        var subAndTombstone = ((long)Sub << 1) + (IsTombstone ? 1 : 0);
        var (created, version, _) = Generation;
        ReadOnlySpan<long> numbers =
            [Length, Main, subAndTombstone, created, version, Lease.Value, ValueLength, Key.Length];
        foreach (var number in numbers)
        {
            target = target[Varint.Write(target, (ulong)number)..];
        }

        Key.CopyTo(target);
        target = target[Key.Length..];
        return true;
    }
}
