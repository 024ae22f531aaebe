using System.Runtime.CompilerServices;
using System.Threading.Channels;
using ActorEtcd.Client;

namespace ActorEtcd.Host.Member.AkkaPersistence;

/// <summary>
/// The queries. Each reads the keys up to one revision. A live query then watches from there, and reads the keys again from its last
/// result if the watch ends, so it never depends on history.
/// </summary>
internal sealed class EventQueries(PluginStore store, bool isLive)
{
    private readonly EventLog _events = new(store);

    private KeyLayout Keys => store.Keys;

    public async IAsyncEnumerable<string> IdsAsync([EnumeratorCancellation] CancellationToken cancellationToken = default)
    {
        // All ids before this revision were delivered, and these of the revision itself.
        var (from, delivered) = (0L, new HashSet<Bytes>());
        do
        {
            var (_, revision) = await _events.HeadAsync(string.Empty, cancellationToken).ConfigureAwait(false);
            await foreach (var entry in store.ListAsync(EtcdRange.Prefix(Keys.Ids), PluginStore.PageKeys, cancellationToken).ConfigureAwait(false))
            {
                if (entry.CreateRevision >= from && entry.CreateRevision <= revision && !delivered.Contains(entry.Key))
                {
                    yield return IdOf(entry);
                }
            }

            from = revision + 1;
            await foreach (var entry in PutsAsync(Keys.Ids, revision, cancellationToken).ConfigureAwait(false))
            {
                (from, delivered) = (entry.CreateRevision, entry.CreateRevision == from ? delivered : []);
                delivered.Add(entry.Key);
                yield return IdOf(entry);
            }
        }
        while (isLive);

        string IdOf(EtcdEntry entry) => KeyLayout.Unescape(entry.Key.ToString()[Keys.Ids.Length..]);
    }

    public async IAsyncEnumerable<FoundEvent> ByIdAsync(string id, long from, long to, [EnumeratorCancellation] CancellationToken cancellationToken = default)
    {
        var done = Math.Max(1, from) - 1;
        while (done < to)
        {
            var (highest, revision) = await _events.HeadAsync(id, cancellationToken).ConfigureAwait(false);
            var stored = _events.PagesAsync(id, done + 1, to, highest, cancellationToken).SelectMany(static IEnumerable<EtcdEntry> (page) => page);
            var records = highest < to ? stored.Concat(NewRecordsAsync(id, to, revision, cancellationToken)) : stored;
            await foreach (var entry in records.ConfigureAwait(false))
            {
                var record = EventRecord.Decode(entry);
                foreach (var (sequenceNr, found) in record.Between(done + 1, to))
                {
                    yield return new FoundEvent(sequenceNr, id, sequenceNr, found);
                }

                done = Math.Max(done, record.Last);
                if (done >= to)
                {
                    yield break;
                }
            }

            done = isLive ? Math.Max(done, highest) : to;
        }
    }

    /// <inheritdoc cref="AllEventsQuery.ReadAsync"/>
    public IAsyncEnumerable<FoundEvent> AllAsync(long after) => new AllEventsQuery(store, isLive).ReadAsync(after);

    /// <summary>The events with a tag whose offset is greater than <paramref name="after"/>.</summary>
    public async IAsyncEnumerable<FoundEvent> ByTagAsync(string tag, long after, [EnumeratorCancellation] CancellationToken cancellationToken = default)
    {
        var prefix = Keys.Tagged(tag);
        do
        {
            await foreach (var entries in TagEntriesAsync(prefix, TagOffsets.BucketOf(after), cancellationToken).ConfigureAwait(false))
            {
                var links = entries.Select(entry => Link.Of(entry, prefix.Length)).Where(link => link.LastOffset > after).OrderBy(static link => link.LastOffset);
                foreach (var batch in Batches.Of(links, static link => KeyLayout.SizeOf(link.Name) + link.Name.Length, store.Settings))
                {
                    foreach (var found in await FetchAsync(batch, cancellationToken).ConfigureAwait(false))
                    {
                        if (found.Offset > after && found.Event.Tags.Contains(tag, StringComparer.Ordinal))
                        {
                            after = found.Offset;
                            yield return found;
                        }
                    }
                }
            }
        }
        while (isLive);
    }

    // Collects what is available without waiting, so that a live query that is behind fetches many records per request.
    private static async IAsyncEnumerable<List<EtcdEntry>> BatchedAsync(
        Func<CancellationToken, IAsyncEnumerable<EtcdEntry>> source, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        var buffer = Channel.CreateBounded<EtcdEntry>(PluginStore.PageKeys);
        var filling = FillAsync();
        try
        {
            while (await buffer.Reader.WaitToReadAsync(cancellationToken).ConfigureAwait(false))
            {
                var batch = new List<EtcdEntry>();
                while (batch.Count < PluginStore.PageKeys && buffer.Reader.TryRead(out var entry))
                {
                    batch.Add(entry);
                }

                yield return batch;
            }
        }
        finally
        {
            await stop.CancelAsync().ConfigureAwait(false);
            await filling.ConfigureAwait(false);
        }

        async Task FillAsync()
        {
            try
            {
                await foreach (var entry in source(stop.Token).ConfigureAwait(false))
                {
                    await buffer.Writer.WriteAsync(entry, stop.Token).ConfigureAwait(false);
                }

                buffer.Writer.Complete();
            }
            catch (Exception failure)
            {
                buffer.Writer.Complete(failure);
            }
        }
    }

    // A rejected write takes sequence numbers and leaves no record, so only the head shows that it reached the bound.
    private async IAsyncEnumerable<EtcdEntry> NewRecordsAsync(
        string id, long to, long after, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        Bytes head = Keys.Head(id);
        Task? reached = to == long.MaxValue ? null : PutsAsync(Keys.Head(id), after, stop.Token)
            .AnyAsync(entry => entry.Key == head && Append.HighestOf(entry) >= to, stop.Token).AsTask().Observed();
        var records = PutsAsync(Keys.Records(id), after, stop.Token).GetAsyncEnumerator(stop.Token);
        var next = records.MoveNextAsync().AsTask();
        try
        {
            while (await Task.WhenAny(next, reached ?? next).ConfigureAwait(false) == next)
            {
                if (!await next.ConfigureAwait(false))
                {
                    yield break;
                }

                yield return records.Current;
                next = records.MoveNextAsync().AsTask();
            }

            await reached!.ConfigureAwait(false);
        }
        finally
        {
            await stop.CancelAsync().ConfigureAwait(false);
            await ((Task)next).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            await records.DisposeAsync().ConfigureAwait(false);
        }
    }

    private IAsyncEnumerable<EtcdEntry> PutsAsync(string prefix, long after, CancellationToken cancellationToken)
        => isLive ? store.PutsAsync(prefix, after, cancellationToken).SelectMany(static puts => puts) : AsyncEnumerable.Empty<EtcdEntry>();

    // Lists of tag entries, each later than the one before but not sorted: whole buckets, and then those of the watch.
    private async IAsyncEnumerable<List<EtcdEntry>> TagEntriesAsync(string prefix, long bucket, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        var clock = await store.GetAsync(Keys.TagClock, cancellationToken).ConfigureAwait(false);
        var lastBucket = TagOffsets.BucketAfter(clock.Entries.FirstOrDefault()?.ModRevision ?? 0);
        var entries = new List<EtcdEntry>();
        await foreach (var entry in store.ScanAsync(prefix, bucket, lastBucket, keysOnly: false, cancellationToken).ConfigureAwait(false))
        {
            var next = KeyLayout.NumberAt(entry.Key.ToString(), prefix.Length);
            if (next != bucket && entries.Count >= store.Settings.OpsMax)
            {
                yield return entries;
                entries = [];
            }

            bucket = next;
            if (entry.CreateRevision <= clock.Revision)
            {
                entries.Add(entry);
            }
        }

        yield return entries;
        await foreach (var batch in BatchedAsync(stop => PutsAsync(prefix, clock.Revision, stop), cancellationToken).ConfigureAwait(false))
        {
            yield return batch;
        }
    }

    // A record is missing if it was deleted after its tag entry was read. If the id has started over, its key may hold a later record.
    private async Task<IEnumerable<FoundEvent>> FetchAsync(List<Link> links, CancellationToken cancellationToken)
    {
        var read = links.Aggregate(store.Transaction(), (transaction, link) => transaction.ThenGet(Keys.Record(link.Name)));
        var records = (await store.CommitAsync(read, cancellationToken).ConfigureAwait(false)).Entries.ToDictionary(static entry => entry.Key);
        return links.SelectMany(link => records.TryGetValue(Keys.Record(link.Name), out var entry) && entry.CreateRevision == link.Revision
            ? link.EventsIn(EventRecord.Decode(entry))
            : []);
    }

    /// <summary>A tag entry: the name of a record, and the offset of its last event.</summary>
    private sealed record Link(string Name, long Revision, long LastOffset)
    {
        public static Link Of(EtcdEntry entry, int tagLength)
        {
            var key = entry.Key.ToString();
            var offset = TagOffsets.Of(KeyLayout.NumberAt(key, tagLength), entry.CreateRevision, KeyLayout.NumberAt(entry.Value.ToString(), 0));
            return new Link(KeyLayout.RecordNameIn(key, tagLength), entry.CreateRevision, offset);
        }

        public IEnumerable<FoundEvent> EventsIn(EventRecord record)
        {
            var id = KeyLayout.IdOf(Name);
            return record.Between(1, record.Last).Select(found => new FoundEvent(LastOffset - (record.Last - found.SequenceNr), id, found.SequenceNr, found.Event));
        }
    }
}

/// <summary>A result of a query, before deserialization and event adapters.</summary>
internal sealed record FoundEvent(long Offset, string PersistenceId, long SequenceNr, StoredEvent Event);
