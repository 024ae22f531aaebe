using System.Runtime.InteropServices;
using ActorEtcd.Messages;
using ActorEtcd.Wire;

namespace ActorEtcd.Store;

/// <summary>
/// A keys-only range in the order of the index, which reads only the records of keys with a lease. A client may take
/// it slowly, so it refers to the keys without copying them, and not to the index, which later writes replace.
/// </summary>
internal sealed class KeyListing
{
    /// <exception cref="EtcdException">FutureRev or Compacted.</exception>
    /// <exception cref="SegmentCorruptedException">The record of a key with a lease is corrupt.</exception>
    public KeyListing(KeyTree index, RangeRequest request, long currentRevision, long compactRevision)
    {
        var counted = RangeEvaluation.Run(index, request with { CountOnly = true }, currentRevision, compactRevision);
        var keys = new ListedKey[request.Limit > 0 ? Math.Min(request.Limit, counted.Count) : counted.Count];
        var filler = new Filler { Left = keys, Revision = request.Revision > 0 ? request.Revision : currentRevision };
        index.Visit(new(request.Key, request.RangeEnd), ref filler, skipsDeleted: filler.Revision == currentRevision);
        if (!filler.Left.IsEmpty)
        {
            throw new InvariantViolatedException($"a range of {counted.Count} keys lacks {filler.Left.Length}");
        }

        (Keys, DelimitedBytes) = (keys, filler.DelimitedBytes);
        Summary = counted with { More = keys.Length < counted.Count };
    }

    /// <summary>The result without its records.</summary>
    public RangeResult Summary { get; }

    public ReadOnlyMemory<ListedKey> Keys { get; }

    /// <summary>The size of the encoded records, each with its length before it.</summary>
    public long DelimitedBytes { get; }

    public static bool Serves(RangeRequest request)
        => request is { KeysOnly: true, CountOnly: false, RangeEnd.IsEmpty: false }
            && !RangeEvaluation.SelectsAfterwards(request);

    /// <summary>Copies every key.</summary>
    public RangeResult ToResult()
    {
        var (encoder, records) = (new KeysOnlyRecords(), new ReadOnlyMemory<byte>[Keys.Length]);
        for (var index = 0; index < records.Length; index++)
        {
            records[index] = encoder.Encode(Keys.Span[index]);
        }

        return Summary with { Kvs = ImmutableCollectionsMarshal.AsImmutableArray(records) };
    }

    private ref struct Filler : IKeyVisitor
    {
        public Span<ListedKey> Left;
        public long Revision;
        public long DelimitedBytes;

        public bool Visit(Bytes key, RevisionNode head)
        {
            if (head.At(Revision) is { IsTombstone: false } node)
            {
                var size = (Left[0] = ListedKey.Of(key, node)).Size;
                DelimitedBytes += Varint.Size((ulong)size) + size;
                Left = Left[1..];
            }

            return !Left.IsEmpty;
        }
    }
}
