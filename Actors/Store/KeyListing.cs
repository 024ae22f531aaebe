using ActorEtcd.Messages;
using ActorEtcd.Wire;

namespace ActorEtcd.Store;

/// <summary>
/// A keys-only range in the order of the index, for a client that may read slowly. A <see cref="RangeResult"/> would
/// hold a copy of every key until then. This holds the index of one view, and walks it again as the client reads.
/// </summary>
internal sealed class KeyListing
{
    private const int BatchKeys = 32;

    private readonly KeyTree _index;
    private readonly RangeRequest _request;
    private readonly long _revision;

    /// <exception cref="EtcdException">FutureRev or Compacted.</exception>
    /// <exception cref="SegmentCorruptedException">The record of a key with a lease is corrupt.</exception>
    public KeyListing(KeyTree index, RangeRequest request, long currentRevision, long compactRevision)
    {
        var counted = RangeEvaluation.Run(index, request with { CountOnly = true }, currentRevision, compactRevision);
        (_index, _request, _revision) = (index, request, request.Revision > 0 ? request.Revision : currentRevision);
        Length = request.Limit > 0 ? Math.Min(request.Limit, counted.Count) : counted.Count;
        Summary = counted with { More = Length < counted.Count };
        foreach (var batch in Batches())
        {
            foreach (ref readonly var key in batch.Span)
            {
                DelimitedBytes += Varint.Size((ulong)key.Size) + key.Size;
            }
        }
    }

    /// <summary>The result without its records.</summary>
    public RangeResult Summary { get; }

    /// <summary>The number of records.</summary>
    public long Length { get; }

    /// <summary>The size of the encoded records, each with its length before it.</summary>
    public long DelimitedBytes { get; }

    public static bool Serves(RangeRequest request)
        => request is { KeysOnly: true, CountOnly: false, RangeEnd.IsEmpty: false }
            && !RangeEvaluation.SelectsAfterwards(request);

    /// <summary>The records in order. Each batch overwrites the one before it.</summary>
    public IEnumerable<ReadOnlyMemory<ListedKey>> Batches()
    {
        var batch = new ListedKey[Math.Min(BatchKeys, Length)];
        Bytes? last = null;
        for (var left = Length; left > 0; left -= batch.Length)
        {
            var keys = batch.AsMemory(0, (int)Math.Min(batch.Length, left));
            Fill(keys.Span, last);
            last = keys.Span[^1].Key;
            yield return keys;
        }
    }

    private void Fill(Span<ListedKey> keys, Bytes? after)
    {
        var filler = new Filler { Left = keys, Revision = _revision, SkipsNext = after is not null };
        var isLatest = _revision == Summary.Revision;
        _index.Visit(new(after ?? _request.Key, _request.RangeEnd), ref filler, skipsDeleted: isLatest);
        if (!filler.Left.IsEmpty)
        {
            throw new InvariantViolatedException($"a listing of {Length} keys at revision {_revision} ended early");
        }
    }

    private ref struct Filler : IKeyVisitor
    {
        public Span<ListedKey> Left;
        public long Revision;

        /// <summary>A later batch begins at the last key of the one before it.</summary>
        public bool SkipsNext;

        public bool Visit(Bytes key, RevisionNode head)
        {
            if (!SkipsNext && head.At(Revision) is { IsTombstone: false } node)
            {
                Left[0] = ListedKey.Of(key, node);
                Left = Left[1..];
            }

            SkipsNext = false;
            return !Left.IsEmpty;
        }
    }
}
