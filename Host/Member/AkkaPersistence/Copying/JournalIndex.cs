using ActorEtcd.Client;
using Akka;
using Akka.Actor;
using Akka.Persistence;
using Akka.Persistence.Query;
using Akka.Streams;
using Akka.Streams.Dsl;

namespace ActorEtcd.Host.Member.AkkaPersistence.Copying;

/// <summary>What only queries show of a journal: its ids, the order between them, and the tags.</summary>
internal sealed class JournalIndex
{
    private readonly Dictionary<(string Id, long SequenceNr), string[]> _tags = [];

    /// <summary>The read journal, if it can list events.</summary>
    private string? _listedBy;

    public HashSet<string> Ids { get; } = [];

    /// <summary>The events in the journal's order; by id if it has none, and empty without a read journal.</summary>
    public List<(string Id, long SequenceNr)> Order { get; } = [];

    public static async Task<JournalIndex> ReadAsync(ActorSystem system, PersistencePlugins plugins, JournalCopyOptions options, CancellationToken cancellationToken)
    {
        var (index, phase) = (new JournalIndex(), new CopyPhase("listing", 0, options.Progress, system.Scheduler));
        var queries = plugins.ReadJournal is null ? null : system.ReadJournalFor<IReadJournal>(plugins.ReadJournal);
        index.Ids.UnionWith(options.PersistenceIds ?? []);
        if (queries is ICurrentPersistenceIdsQuery ids)
        {
            await RunAsync(ids.CurrentPersistenceIds(), id => index.Ids.Add(id)).ConfigureAwait(false);
        }

        if (plugins.SnapshotStore is { } store && PluginSettings.IsOurs(system, store))
        {
            var snapshots = new SnapshotLog(new PluginStore(system, PluginSettings.Read(system, store)), TimeProvider.System);
            index.Ids.UnionWith(await snapshots.IdsAsync(cancellationToken).ToListAsync(cancellationToken).ConfigureAwait(false));
        }

        index._listedBy = queries is ICurrentAllEventsQuery or ICurrentEventsByPersistenceIdQuery ? plugins.ReadJournal : null;
        var events = queries switch
        {
            ICurrentAllEventsQuery all => all.CurrentAllEvents(Offset.NoOffset()),
            ICurrentEventsByPersistenceIdQuery byId => Source.From(index.Ids.ToArray()).ConcatMany(id => byId.CurrentEventsByPersistenceId(id, 1, long.MaxValue)),
            _ => Source.Empty<EventEnvelope>(),
        };
        await RunAsync(events, found =>
        {
            index.Order.Add(index.Add(found, found.Tags));
            phase.AddEvent(found.Tags);
        }).ConfigureAwait(false);

        var byTag = queries as ICurrentEventsByTagQuery;
        foreach (var tag in options.Tags)
        {
            await RunAsync(Tagged(tag), found => index.Add(found, [tag])).ConfigureAwait(false);
        }

        if (byTag is not (null or EtcdReadJournal))
        {
            foreach (var reported in index._tags.SelectMany(static pair => pair.Value, static (pair, tag) => (tag, pair.Key)).ToLookup(static pair => pair.tag, static pair => pair.Key))
            {
                var unconfirmed = reported.ToHashSet();
                await RunAsync(Tagged(reported.Key), found => unconfirmed.Remove((found.PersistenceId, found.SequenceNr))).ConfigureAwait(false);
                index.RemoveFragment(reported.Key, unconfirmed, plugins, options);
            }
        }

        phase.Report();
        return index;

        Source<EventEnvelope, NotUsed> Tagged(string tag) => byTag?.CurrentEventsByTag(tag, Offset.NoOffset())
            ?? throw new ArgumentException($"Tags needs a read journal of {plugins.Journal} with CurrentEventsByTag", nameof(options));

        Task RunAsync<T>(Source<T, NotUsed> query, Action<T> use)
            => query.IdleTimeout(options.Timeout).Via(cancellationToken.AsFlow<T>()).RunForeach(use, system.Materializer());
    }

    /// <summary>The tags of an event, sorted.</summary>
    /// <exception cref="InvalidOperationException">The listing lacks the event, so its tags are unknown.</exception>
    public string[] TagsOf(IPersistentRepresentation found) => _tags.TryGetValue((found.PersistenceId, found.SequenceNr), out var tags) ? tags
        : _listedBy is null ? []
        : throw new InvalidOperationException(
            $"{_listedBy} did not list event {found.SequenceNr} of {KeyLayout.Escape(found.PersistenceId)}; do not use the target. "
            + "Check that the read journal belongs to its journal, stop all actors that use either journal, and copy again");

    // Akka.Persistence.Sql reports the tag "a;b" as "a" and "b", under which its queries do not find the event.
    private void RemoveFragment(string fragment, IEnumerable<(string Id, long SequenceNr)> events, PersistencePlugins plugins, JournalCopyOptions options)
    {
        foreach (var key in events)
        {
            _tags[key] = [.. _tags[key].Except([fragment])];
            if (!_tags[key].Any(tag => tag.Contains(fragment, StringComparison.Ordinal) && options.Tags.Contains(tag)))
            {
                throw new InvalidOperationException(
                    $"{plugins.ReadJournal} reports the tag {KeyLayout.Escape(fragment)} for event {key.SequenceNr} of {KeyLayout.Escape(key.Id)}, but does not "
                    + "find the event by that tag; if it is a part of a tag with a separator, name the whole tag in Tags");
            }
        }
    }

    private (string Id, long SequenceNr) Add(EventEnvelope found, string[] tags)
    {
        // All events of an id share one string.
        if (!Ids.TryGetValue(found.PersistenceId, out var id))
        {
            Ids.Add(id = found.PersistenceId);
        }

        var key = (id, found.SequenceNr);
        _tags.TryAdd(key, []);
        if (tags.Length > 0)
        {
            _tags[key] = [.. _tags[key].Union(tags).Order(StringComparer.Ordinal)];
        }

        return key;
    }
}
