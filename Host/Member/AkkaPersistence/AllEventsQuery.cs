using System.Runtime.CompilerServices;
using ActorEtcd.Client;
using ActorEtcd.Messages;

namespace ActorEtcd.Host.Member.AkkaPersistence;

/// <summary>
/// All events, by the revision that created their record and then by its key. That order needs no index, so it costs writers nothing
/// and includes the events of every release.
/// </summary>
/// <remarks>
/// An offset counts back from the last event of its revision. A deletion can therefore raise offsets but never lower them, and a
/// resumed query skips nothing.
/// </remarks>
internal sealed class AllEventsQuery(PluginStore store, bool isLive)
{
    /// <summary>Most ids have few records, so one request lists this many of each of several ids.</summary>
    private const int FirstRecords = 64;

    private KeyLayout Keys => store.Keys;

    /// <summary>The events whose offset is greater than <paramref name="after"/>.</summary>
    public async IAsyncEnumerable<FoundEvent> ReadAsync(long after, [EnumeratorCancellation] CancellationToken cancellationToken = default)
    {
        do
        {
            await foreach (var records in RevisionsAsync(after / TagOffsets.Positions, cancellationToken).ConfigureAwait(false))
            {
                foreach (var found in EventsOf(records).Where(found => found.Offset > after))
                {
                    after = found.Offset;
                    yield return found;
                }
            }
        }
        while (isLive);
    }

    private IEnumerable<FoundEvent> EventsOf(IEnumerable<EtcdEntry> revision)
    {
        var records = revision.Select(entry => (Name: NameOf(entry), entry.CreateRevision, Record: EventRecord.Decode(entry)))
            .OrderBy(static found => found.Name, StringComparer.Ordinal).ToArray();
        var left = records.Sum(static found => found.Record.Events.Length);
        foreach (var (name, created, record) in records)
        {
            var id = KeyLayout.IdOf(name);
            foreach (var (sequenceNr, stored) in record.Between(1, record.Last))
            {
                yield return new FoundEvent(((created + 1) * TagOffsets.Positions) - left--, id, sequenceNr, stored);
            }
        }
    }

    // The records of one revision at a time: the stored ones, and then those of the watch.
    private async IAsyncEnumerable<IEnumerable<EtcdEntry>> RevisionsAsync(long from, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        var to = (await store.GetAsync(Keys.TagClock, cancellationToken).ConfigureAwait(false)).Revision;
        var records = new List<EtcdEntry>();
        await foreach (var entry in StoredAsync(from, to, cancellationToken).ConfigureAwait(false))
        {
            if (records is [var first, ..] && first.CreateRevision != entry.CreateRevision)
            {
                yield return records;
                records = [];
            }

            records.Add(entry);
        }

        yield return records;
        if (!isLive)
        {
            yield break;
        }

        await foreach (var puts in store.PutsAsync(Keys.Record(string.Empty), to, cancellationToken).ConfigureAwait(false))
        {
            // A deletion rewrites the record in which it ends.
            foreach (var revision in puts.Where(static entry => entry.ModRevision == entry.CreateRevision).GroupBy(static entry => entry.CreateRevision))
            {
                yield return revision;
            }
        }
    }

    private async IAsyncEnumerable<EtcdEntry> StoredAsync(long from, long to, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        var links = await LinksAsync(from, cancellationToken).Where(link => link.Revision >= from && link.Revision <= to).ToListAsync(cancellationToken).ConfigureAwait(false);
        links.Sort(static (left, right) => left.Revision.CompareTo(right.Revision));
        foreach (var batch in Batches.Of(links.Select(link => Keys.Record(link.Name)), static key => KeyLayout.SizeOf(key) + key.Length, store.Settings))
        {
            var read = batch.Aggregate(store.Transaction(), static (transaction, key) => transaction.ThenGet(key));

            // An id whose keys were all deleted may have written the same key again.
            foreach (var entry in (await store.CommitAsync(read, cancellationToken).ConfigureAwait(false)).Entries.Where(entry => entry.CreateRevision <= to))
            {
                yield return entry;
            }
        }
    }

    // Every write changes the head of its id, so only the records of those ids are listed.
    private async IAsyncEnumerable<Link> LinksAsync(long from, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        var ids = await store.ListAsync(EtcdRange.Prefix(Keys.Heads), PluginStore.PageKeys, cancellationToken)
            .Where(head => head.ModRevision >= from)
            .Select(head => (Id: KeyLayout.Unescape(head.Key.ToString()[Keys.Heads.Length..]), Highest: Append.HighestOf(head)))
            .ToListAsync(cancellationToken).ConfigureAwait(false);
        foreach (var batch in Batches.Of(ids, head => FirstRecords * (Keys.Records(head.Id).Length + (2L * PluginSettings.OpBytes)), store.Settings))
        {
            var read = batch.Select(head => EtcdRange.Prefix(Keys.Records(head.Id))).Aggregate(
                store.Transaction(),
                static (transaction, range) => transaction.Then(new RangeRequest { Key = range.Start, RangeEnd = range.End, Limit = FirstRecords, KeysOnly = true }));
            var listed = (await store.CommitAsync(read, cancellationToken).ConfigureAwait(false)).Entries.ToLookup(entry => KeyLayout.IdOf(NameOf(entry)));
            foreach (var (id, highest) in batch)
            {
                var entries = listed[id].Count() < FirstRecords ? listed[id].ToAsyncEnumerable() : store.ScanAsync(Keys.Records(id), 1, highest, keysOnly: true, cancellationToken);
                await foreach (var entry in entries.ConfigureAwait(false))
                {
                    var key = entry.Key.ToString();
                    yield return new Link(entry.CreateRevision, id, KeyLayout.LastOf(key), (int)KeyLayout.SizeOf(key));
                }
            }
        }
    }

    private string NameOf(EtcdEntry record) => record.Key.ToString()[Keys.Record(string.Empty).Length..];

    /// <summary>A record's key in 32 bytes, because a query holds those of all its results.</summary>
    private readonly record struct Link(long Revision, string Id, long Last, int Size)
    {
        public string Name => KeyLayout.RecordName(Id, Last, Size);
    }
}
