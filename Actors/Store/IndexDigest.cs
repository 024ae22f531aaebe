namespace ActorEtcd.Store;

/// <summary>
/// A digest of the changes that the key index holds: the sum of a hash of each one's revision and length. A manifest
/// records it, so that a start which has skipped corrupt records can prove that its index lacks nothing, and that no
/// compacted put has come back.
/// </summary>
internal static class IndexDigest
{
    /// <summary>The digest of an empty index. A manifest that has none holds 0.</summary>
    public const ulong Empty = 1;

    public static ulong Of(Revision revision, int frameLength)
    {
        var hash = MvccStore.NextHistoryHash((ulong)revision.Main, 0);
        return MvccStore.NextHistoryHash(MvccStore.NextHistoryHash(hash, (uint)revision.Sub), (uint)frameLength);
    }

    /// <summary>Whether the intact records of the manifest's segments give the index that it describes.</summary>
    public static bool IsReproduced(StoreManifest manifest, IEnumerable<SegmentRepair> segments)
    {
        var digest = Empty;
        var newestCompacted = new Dictionary<Bytes, ulong>();
        foreach (var segment in segments)
        {
            if (!segment.MayLackOnlyUpTo(manifest.CompactRevision))
            {
                return false;
            }

            foreach (var bytes in segment.IntactFrames())
            {
                var frame = RecordFrame.At(bytes.Span);
                var isDropped = frame.IsTombstone && frame.Main < manifest.CompactRevision;
                var term = isDropped ? 0 : Of(frame.Revision, frame.Length);
                digest += term;
                if (frame.Main <= manifest.CompactRevision)
                {
                    Bytes key = KeyValue.ParseKey(frame.Payload).ToArray();
                    digest -= newestCompacted.Remove(key, out var superseded) ? superseded : 0;
                    if (!isDropped)
                    {
                        newestCompacted[key] = term;
                    }
                }
            }
        }

        return digest == manifest.IndexDigest;
    }
}
