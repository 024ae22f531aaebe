using System.Runtime.CompilerServices;
using ActorEtcd.Client;
using Akka.Persistence;

namespace ActorEtcd.Host.Member.AkkaPersistence;

/// <summary>
/// Saves, loads and deletes snapshots. Every chunk belongs to either a commit record or an upload marker: the commit replaces the marker
/// atomically, and chunks are deleted together with their owner.
/// </summary>
internal sealed class SnapshotLog(PluginStore store, TimeProvider time)
{
    private const int InlineBytesMax = 32 * 1024;
    private const int PageRecords = 32;

    /// <summary>A wrong clock can only abort an upload in progress, which fails that save.</summary>
    private static readonly TimeSpan AbandonedAfter = TimeSpan.FromHours(1);

    private KeyLayout Keys => store.Keys;

    public async Task SaveAsync(PurgeFence fence, SnapshotMetadata metadata, Payload payload, CancellationToken cancellationToken)
    {
        Bytes key = Keys.Snapshot(metadata.PersistenceId, metadata.SequenceNr);
        var bytes = (long)payload.Data.Length + payload.Manifest.Length + key.Length + (4 * PluginSettings.OpBytes);
        using var space = await store.AdmitAsync(bytes, helpsToFreeSpace: true, store.Settings.Timeout, cancellationToken).ConfigureAwait(false);
        var record = new SnapshotRecord(metadata.Timestamp, Upload: string.Empty, payload.Data.Length, payload);
        EtcdEntry? marker = null;
        if (payload.Data.Length > Math.Min(InlineBytesMax, store.Settings.RequestBytesMax / 2))
        {
            await SweepAsync(fence, cancellationToken).ConfigureAwait(false);
            record = record with { Upload = $"{KeyLayout.Escape(metadata.PersistenceId)}/{Guid.NewGuid():N}", Payload = payload with { Data = [] } };
            marker = await UploadAsync(fence, record.Upload, payload.Data, cancellationToken).ConfigureAwait(false);
        }

        await CommitAsync(fence, key, record.Encode(), marker, cancellationToken).ConfigureAwait(false);
    }

    public async Task<(SnapshotMetadata Metadata, Payload Payload)?> LoadAsync(string id, SnapshotSelectionCriteria criteria, CancellationToken cancellationToken)
    {
        EtcdEntry? incomplete = null;
        while (await FindAsync(id, criteria, limit: 1, cancellationToken).FirstOrDefaultAsync(cancellationToken).ConfigureAwait(false) is { } found)
        {
            if (found.Entry == incomplete)
            {
                throw StoredValue.Corrupt(found.Entry.Key);
            }

            // Chunks are missing if the snapshot was replaced or deleted during the download.
            var data = found.Record.HasChunks ? await DownloadAsync(found.Record, cancellationToken).ConfigureAwait(false) : found.Record.Payload.Data;
            if (data.Length == found.Record.Length)
            {
                return (new SnapshotMetadata(id, found.SequenceNr, found.Record.Timestamp), found.Record.Payload with { Data = data });
            }

            incomplete = found.Entry;
        }

        return null;
    }

    public async Task DeleteAsync(PurgeFence fence, SnapshotSelectionCriteria criteria, CancellationToken cancellationToken)
    {
        await foreach (var (entry, _, record) in FindAsync(fence.Id, criteria, PageRecords, cancellationToken).ConfigureAwait(false))
        {
            using var space = await store.AdmitDeletionAsync([entry.Key], cancellationToken).ConfigureAwait(false);
            var deletion = store.Transaction().IfUnchanged(entry.Key, entry.ModRevision).ThenDelete(entry.Key);
            await fence.CommitAsync(record.HasChunks ? WithoutChunks(deletion, record.Upload) : deletion, cancellationToken).ConfigureAwait(false);
        }

        await SweepAsync(fence, cancellationToken).ConfigureAwait(false);
    }

    /// <summary>The id of each snapshot.</summary>
    public IAsyncEnumerable<string> IdsAsync(CancellationToken cancellationToken)
        => store.ListAsync(EtcdRange.Prefix(Keys.AllSnapshots), PageRecords, cancellationToken).Select(entry => KeyLayout.IdOf(entry.Key.ToString()[Keys.AllSnapshots.Length..]));

    /// <summary>Removes the unfinished uploads of this id, and the abandoned ones of all ids.</summary>
    public async Task SweepAsync(PurgeFence fence, CancellationToken cancellationToken)
    {
        var (own, abandoned) = ($"{KeyLayout.Escape(fence.Id)}/", (time.GetUtcNow() - AbandonedAfter).UtcTicks);
        await foreach (var marker in store.ListAsync(EtcdRange.Prefix(Keys.Uploads), PluginStore.PageKeys, cancellationToken).ConfigureAwait(false))
        {
            var upload = marker.Key.ToString()[Keys.Uploads.Length..];
            if (upload.StartsWith(own, StringComparison.Ordinal) || KeyLayout.NumberAt(marker.Value.ToString(), 0) < abandoned)
            {
                var deletion = store.Transaction().IfExists(marker.Key).ThenDelete(marker.Key);
                await fence.CommitAsync(WithoutChunks(deletion, upload), cancellationToken).ConfigureAwait(false);
            }
        }
    }

    private static InvalidOperationException Aborted()
        => new("the upload of the snapshot was aborted, because another actor with the same persistence id saved or deleted one; save it again");

    private EtcdTransaction WithoutChunks(EtcdTransaction transaction, string upload) => transaction.ThenDelete(EtcdRange.Prefix(Keys.Chunks(upload)));

    // The matching snapshots, newest first.
    private async IAsyncEnumerable<Found> FindAsync(
        string id, SnapshotSelectionCriteria criteria, int limit, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        var lowest = Math.Max(0, criteria.MinSequenceNr);
        if (criteria.MaxSequenceNr < lowest)
        {
            // Every recovery must learn the store's revision, or an earlier purge would fence the actor's last save.
            await store.GetAsync(Keys.PurgeMarker(id), cancellationToken).ConfigureAwait(false);
            yield break;
        }

        var range = EtcdRange.Between(Keys.Snapshot(id, criteria.MaxSequenceNr), $"{Keys.Snapshot(id, lowest)}\0");
        await foreach (var entry in store.ListAsync(range, limit, cancellationToken).ConfigureAwait(false))
        {
            var record = SnapshotRecord.Decode(entry);
            if (record.Timestamp <= criteria.MaxTimeStamp && record.Timestamp >= (criteria.MinTimestamp ?? DateTime.MinValue))
            {
                yield return new Found(entry, long.MaxValue - KeyLayout.NumberAt(entry.Key.ToString(), Keys.Snapshots(id).Length), record);
            }
        }
    }

    // Returns the marker. It is written with the first chunk, so that a delayed copy of that request cannot mark a committed upload.
    private async Task<EtcdEntry> UploadAsync(PurgeFence fence, string upload, ReadOnlyMemory<byte> data, CancellationToken cancellationToken)
    {
        var (markerKey, size) = (Keys.Uploads + upload, store.Settings.RequestBytesMax);
        EtcdEntry? marker = null;
        for (var offset = 0L; offset < data.Length; offset += size)
        {
            var key = Keys.Chunks(upload) + KeyLayout.Number(offset);
            var put = marker is null
                ? store.Transaction().IfMissing(key).ThenPut(markerKey, KeyLayout.Number(time.GetUtcNow().UtcTicks))
                : store.Transaction().IfUnchanged(markerKey, marker.ModRevision);
            put = put.ThenPut(key, data.Slice((int)offset, (int)Math.Min(size, data.Length - offset))).ThenGet(markerKey).ElseGet(markerKey);
            var current = (await fence.CommitAsync(put, cancellationToken).ConfigureAwait(false)).Entries.FirstOrDefault();
            marker = current is not null && (marker is null || marker == current) ? current : throw Aborted();
        }

        return marker!;
    }

    private async Task CommitAsync(PurgeFence fence, Bytes key, byte[] value, EtcdEntry? marker, CancellationToken cancellationToken)
    {
        for (EtcdEntry? old = null; ;)
        {
            var commit = store.Transaction().IfUnchanged(key, old?.ModRevision ?? 0).ThenPut(key, value).ElseGet(key);
            commit = marker is null ? commit : commit.IfUnchanged(marker.Key, marker.ModRevision).ThenDelete(marker.Key).ElseGet(marker.Key);
            commit = old is not null && SnapshotRecord.Decode(old) is { HasChunks: true } replaced ? WithoutChunks(commit, replaced.Upload) : commit;
            var result = await fence.CommitAsync(commit, cancellationToken).ConfigureAwait(false);
            old = result.Entries.FirstOrDefault(entry => entry.Key == key);
            if (result.Succeeded || (old is not null && old.Value.Span.SequenceEqual(value)))
            {
                return;
            }

            if (marker is not null && !result.Entries.Contains(marker))
            {
                throw Aborted();
            }
        }
    }

    private async Task<byte[]> DownloadAsync(SnapshotRecord record, CancellationToken cancellationToken)
    {
        using var data = new MemoryStream();
        while (data.Length < record.Length)
        {
            var chunk = await store.GetAsync(Keys.Chunks(record.Upload) + KeyLayout.Number(data.Length), cancellationToken).ConfigureAwait(false);
            if (chunk.Entries.FirstOrDefault() is not { Value.IsEmpty: false } entry)
            {
                break;
            }

            data.Write(entry.Value.Span);
        }

        return data.ToArray();
    }

    private sealed record Found(EtcdEntry Entry, long SequenceNr, SnapshotRecord Record);
}
