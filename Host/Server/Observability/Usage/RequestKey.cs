using ActorEtcd.Wire;

namespace ActorEtcd.Host.Server.Observability.Usage;

/// <summary>
/// Finds the first key in the beginning of an encoded request. The input is truncated and not validated yet, so the protobuf readers
/// would throw.
/// </summary>
internal static class RequestKey
{
    /// <summary>Enough for a key and the fields that precede it.</summary>
    public const int HeadBytes = KeyGroups.KeyBytesMax + 64;

    /// <summary>Empty if the request names no key.</summary>
    public static ReadOnlySpan<byte> Of(string service, string method, ReadOnlySpan<byte> head) => (service, method) switch
    {
        ("etcdserverpb.KV", "Txn") => OfTxn(head),
        ("etcdserverpb.Watch", _) or ("v3electionpb.Election", "Proclaim" or "Resign") => Field(Field(head, 1), 1),
        ("etcdserverpb.KV" or "v3lockpb.Lock" or "v3electionpb.Election", _) => Field(head, 1),
        _ => default,
    };

    // A comparison has its key in field 3. An operation is a range, put or delete with its key in field 1, or a nested transaction.
    private static ReadOnlySpan<byte> OfTxn(ReadOnlySpan<byte> txn)
    {
        if (Next(ref txn, out var first) == 1)
        {
            return Field(first, 3);
        }

        return Next(ref first, out var operation) == 4 ? OfTxn(operation) : Field(operation, 1);
    }

    private static ReadOnlySpan<byte> Field(ReadOnlySpan<byte> message, int number)
    {
        while (Next(ref message, out var value) is > 0 and var found)
        {
            if (found == number)
            {
                return value;
            }
        }

        return default;
    }

    /// <summary>Returns the number of the next length-delimited field, or 0. Requests have no other wire types than that and varint.</summary>
    private static int Next(scoped ref ReadOnlySpan<byte> message, out ReadOnlySpan<byte> value)
    {
        while (Varint.TryRead(ref message, out var tag) && (tag & 7) is 0 or 2 && Varint.TryRead(ref message, out var length))
        {
            if ((tag & 7) == 2)
            {
                value = message[..(int)Math.Min(length, (ulong)message.Length)];
                message = message[value.Length..];
                return (int)Math.Min(tag >> 3, int.MaxValue);
            }
        }

        value = default;
        return 0;
    }
}
