using System.Runtime.CompilerServices;
using ActorEtcd.Client;

namespace ActorEtcd.Host.Member.AkkaPersistence;

/// <summary>Reads and deletes the events of a persistence id.</summary>
internal sealed class EventLog(PluginStore store)
{
    private KeyLayout Keys => store.Keys;

    /// <summary>Returns the highest sequence number, and invalidates every write of the id that is still in flight, from any node.</summary>
    public async Task<long> FenceAsync(string id, CancellationToken cancellationToken)
    {
        try
        {
            return Append.HighestOf((await store.CommitAsync(FenceAppends(id), cancellationToken).ConfigureAwait(false)).Entries.FirstOrDefault());
        }
        catch (EtcdException full) when (full.Error == EtcdError.NoSpace)
        {
            // A full store refuses delayed writes too, and only an actor that has recovered can delete its events.
            return (await HeadAsync(id, cancellationToken).ConfigureAwait(false)).Highest;
        }
    }

    public async Task<(long Highest, long Revision)> HeadAsync(string id, CancellationToken cancellationToken)
    {
        var result = await store.GetAsync(Keys.Head(id), cancellationToken).ConfigureAwait(false);
        return (Append.HighestOf(result.Entries.FirstOrDefault()), result.Revision);
    }

    /// <summary>
    /// The records with events from <paramref name="from"/> to <paramref name="to"/>, in pages of bounded size. A record is keyed by its
    /// last event, so the search may have to continue up to <paramref name="highest"/>.
    /// </summary>
    public async IAsyncEnumerable<EtcdEntry[]> PagesAsync(
        string id, long from, long to, long highest, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        var (first, last, size) = (string.Empty, string.Empty, 0L);
        await foreach (var entry in store.ScanAsync(Keys.Records(id), Math.Max(1, from), highest, keysOnly: true, cancellationToken).ConfigureAwait(false))
        {
            var key = entry.Key.ToString();
            var bytes = KeyLayout.SizeOf(key) + key.Length + PluginSettings.OpBytes;
            if (size > 0 && size + bytes > store.Settings.RequestBytesMax)
            {
                yield return await ReadAsync(first, last, cancellationToken).ConfigureAwait(false);
                size = 0;
            }

            (first, last, size) = (size == 0 ? key : first, key, size + bytes);
            if (KeyLayout.LastOf(key) >= to)
            {
                break;
            }
        }

        if (size > 0)
        {
            yield return await ReadAsync(first, last, cancellationToken).ConfigureAwait(false);
        }
    }

    /// <summary>Deletes events, oldest first, with their tag entries. The head stays.</summary>
    public async Task DeleteAsync(PurgeFence fence, long to, long highest, CancellationToken cancellationToken)
    {
        await foreach (var page in PagesAsync(fence.Id, from: 1, to, highest, cancellationToken).ConfigureAwait(false))
        {
            EtcdEntry[] whole = [.. page.Where(entry => KeyLayout.LastOf(entry.Key.ToString()) <= to)];
            if (whole.Length > 0)
            {
                await DeleteRecordsAsync(fence, whole, cancellationToken).ConfigureAwait(false);
            }

            if (whole.Length < page.Length)
            {
                await TrimAsync(fence, page[^1], to, cancellationToken).ConfigureAwait(false);
            }
        }
    }

    /// <summary>Deletes every key of an id. Its events and snapshots go in one transaction, so no recovery finds only a part of them.</summary>
    /// <param name="id">The persistence id.</param>
    /// <param name="snapshots">The keys of the snapshot store, if there is one.</param>
    /// <param name="cancellationToken">Ends the purge, which may have removed tags.</param>
    public async Task PurgeAsync(string id, KeyLayout? snapshots, CancellationToken cancellationToken)
    {
        // Unlike a recovery, a purge does not continue without fencing when the store is full. Its marker also fences its own late requests.
        var fence = new PurgeFence(store, id, store.Revision, static () => true);
        var head = (await fence.CommitAsync(FenceAppends(id), cancellationToken).ConfigureAwait(false)).Entries.FirstOrDefault();
        await foreach (var page in PagesAsync(id, from: 1, long.MaxValue, Append.HighestOf(head), cancellationToken).ConfigureAwait(false))
        {
            await DeleteAllAsync(fence, page.SelectMany(entry => TagEntries(entry, EventRecord.Decode(entry), kept: [])), cancellationToken).ConfigureAwait(false);
        }

        var escaped = KeyLayout.Escape(id);
        string[] prefixes = snapshots is null ? [Keys.Records(id)] : [Keys.Records(id), snapshots.Snapshots(id), snapshots.Chunks(escaped), $"{snapshots.Uploads}{escaped}/"];
        var purge = prefixes.Aggregate(
            store.Transaction().IfUnchanged(Keys.Head(id), head?.ModRevision ?? 0).ThenDelete(Keys.Head(id)).ThenDelete(Keys.Id(id)).ElseGet(Keys.Head(id)),
            static (transaction, prefix) => transaction.ThenDelete(EtcdRange.Prefix(prefix)));
        var layouts = new[] { Keys, snapshots ?? Keys }.DistinctBy(keys => keys.PurgeMarker(id)).ToList();
        purge = layouts.Aggregate(purge, (transaction, keys) => transaction.ThenPut(keys.PurgeMarker(id), Bytes.Empty));
        if ((await fence.CommitAsync(purge, cancellationToken).ConfigureAwait(false)).Entries.Any())
        {
            throw new InvalidOperationException($"{escaped} was written during its purge, and its older events may have lost their tags; stop its actor, and purge it again");
        }

        foreach (var keys in layouts)
        {
            await PurgeFence.DeleteOldMarkersAsync(store, keys.PurgeMarkers(id), cancellationToken).ConfigureAwait(false);
        }
    }

    private EtcdTransaction FenceAppends(string id) => store.Transaction().ThenPut(Keys.Fence(id), Bytes.Empty).ThenGet(Keys.Head(id));

    // In a full store it deletes as many as fit, so that the next compaction frees something.
    private async Task DeleteRecordsAsync(PurgeFence fence, EtcdEntry[] records, CancellationToken cancellationToken)
    {
        EtcdRange[] tags = [.. records.SelectMany(entry => TagEntries(entry, EventRecord.Decode(entry), kept: []))];
        var keys = tags.Select(static tag => tag.Start).Concat(records.Select(static entry => entry.Key));
        try
        {
            using var space = await store.AdmitDeletionAsync(keys, cancellationToken).ConfigureAwait(false);

            // Tag entries go first: only their record says which there are.
            await DeleteAllAsync(fence, tags.Append(EtcdRange.Between(records[0].Key, $"{records[^1].Key}\0")), cancellationToken).ConfigureAwait(false);
        }
        catch (EtcdException full) when (full.Error == EtcdError.NoSpace && records.Length > 1)
        {
            await DeleteRecordsAsync(fence, records[..(records.Length / 2)], cancellationToken).ConfigureAwait(false);
            await DeleteRecordsAsync(fence, records[(records.Length / 2)..], cancellationToken).ConfigureAwait(false);
        }
    }

    // Rewrites a record without its first events. Offsets count back from its last event, so they do not change.
    private async Task TrimAsync(PurgeFence fence, EtcdEntry? entry, long to, CancellationToken cancellationToken)
    {
        while (entry is not null && EventRecord.Decode(entry) is var record && record.First <= to)
        {
            var rest = record with { Events = record.Events[(int)(to - record.First + 1)..] };
            var value = rest.Encode();
            using var space = await store.AdmitAsync(value.Length, helpsToFreeSpace: true, store.Settings.Timeout, cancellationToken).ConfigureAwait(false);
            var rewrite = TagEntries(entry, record, rest.Tags).Aggregate(
                store.Transaction().IfUnchanged(entry.Key, entry.ModRevision).ThenPut(entry.Key, value).ElseGet(entry.Key),
                static (transaction, tag) => transaction.ThenDelete(tag));
            entry = (await fence.CommitAsync(rewrite, cancellationToken).ConfigureAwait(false)).Entries.FirstOrDefault();
        }
    }

    private IEnumerable<EtcdRange> TagEntries(EtcdEntry entry, EventRecord record, IEnumerable<string> kept)
    {
        var name = entry.Key.ToString()[Keys.Record(string.Empty).Length..];
        return record.Tags.Except(kept).Select(tag => EtcdRange.Key(Keys.TagEntry(tag, record.Bucket, name)));
    }

    private async Task DeleteAllAsync(PurgeFence fence, IEnumerable<EtcdRange> ranges, CancellationToken cancellationToken)
    {
        foreach (var batch in Batches.Of(ranges, static range => range.Start.Length + range.End.Length, store.Settings))
        {
            var deletion = batch.Aggregate(store.Transaction(), static (transaction, range) => transaction.ThenDelete(range));
            await fence.CommitAsync(deletion, cancellationToken).ConfigureAwait(false);
        }
    }

    private async Task<EtcdEntry[]> ReadAsync(string first, string last, CancellationToken cancellationToken)
        => [.. (await store.GetAsync(EtcdRange.Between(first, $"{last}\0"), cancellationToken).ConfigureAwait(false)).Entries];
}
