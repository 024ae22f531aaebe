using ActorEtcd.Client;
using ActorEtcd.Specs.Host.Member.AkkaPersistence;
using Akka;
using Akka.Actor;
using Akka.Persistence;
using Akka.Persistence.Query;
using Akka.Streams.Dsl;
using Xunit;
using static ActorEtcd.Specs.Host.Member.AkkaPersistence.PluginClient;

namespace ActorEtcd.Specs.Processes.Host.Member.AkkaPersistence.Sql;

/// <summary>
/// Sends the same generated operations to this plug-in and to Akka.Persistence.Sql, and compares the results. Comments mark where
/// the two differ on purpose.
/// </summary>
internal sealed class PluginHistory(int seed)
{
    public static readonly string[] Ids = ["a", "a/b", "A", "é 😀"];

    private static readonly string[] Tags = ["t", "t/1", "T"];
    private static readonly DateTime Noon = new(2025, 1, 1, 12, 0, 0, DateTimeKind.Utc);

    private readonly Random _random = new(seed);
    private readonly Dictionary<string, long> _highest = Ids.ToDictionary(static id => id, static _ => 0L);

    /// <summary>Offsets of the same event in both journals, as a projection would have saved them. A null tag stands for all events.</summary>
    private readonly List<(string? Tag, Offset Ours, Offset Sql)> _offsets = [];
    private readonly List<string> _trace = [];
    private PluginClient _ours = null!;
    private PluginClient _sql = null!;

    /// <summary>Continues the history in an actor system that has both plug-ins.</summary>
    public async Task RunAsync(ActorSystem system, int steps)
    {
        await CompareAllAsync(system);
        foreach (var id in Ids.Where(id => _highest[id] == 0))
        {
            await PurgeAsync(system, id);
        }

        for (var step = 0; step < steps; step++)
        {
            var id = Pick(Ids);
            await (_random.Next(16) switch
            {
                < 4 => PersistAsync(id),
                4 => RejectAsync(id),
                5 => DeleteAsync(id, _random.Next(3) == 0 ? _highest[id] : Number(id)),
                6 or 7 => SaveAsync(id),
                8 => DeleteSnapshotsAsync(id),
                9 => LoadAsync(id, Criteria(id)),
                10 => ReplayAsync(id, Number(id), Number(id), _random.Next(6)),
                11 => QueryByIdAsync(id, Number(id), Number(id) + 2),
                12 => FollowAsync(id),
                _ => QueryByOffsetAsync(),
            });
        }

        // Restarts and copies must keep the highest sequence number of an id without events.
        await DeleteAsync(Ids[0], _highest[Ids[0]]);
    }

    public async Task CompareAllAsync(ActorSystem system)
    {
        (_ours, _sql) = (new PluginClient(system), new PluginClient(system, "sql"));
        foreach (var id in Ids)
        {
            await ReplayAsync(id, 1, long.MaxValue, long.MaxValue);
            for (var number = 0; number <= _highest[id]; number++)
            {
                await LoadAsync(id, new SnapshotSelectionCriteria(number));
            }
        }

        foreach (var tag in Tags.Append(null))
        {
            await QueryAsync($"query {tag}", client => ByOffset(client, tag, Offset.NoOffset()));
        }

        // Sql omits an id whose events are all deleted.
        var ids = await _ours.AllAsync(_ours.Queries.CurrentPersistenceIds());
        Assert.Equal(Ids.Where(id => _highest[id] > 0).Order(StringComparer.Ordinal), ids.Order(StringComparer.Ordinal));
        var withEvents = await _ours.AllAsync(_ours.Queries.CurrentAllEvents(Offset.NoOffset()).Select(static found => found.PersistenceId));
        Assert.Equal(withEvents.ToHashSet(), (await _sql.AllAsync(((ICurrentPersistenceIdsQuery)_sql.ReadJournal).CurrentPersistenceIds())).ToHashSet());
    }

    private static Source<EventEnvelope, NotUsed> ByOffset(PluginClient client, string? tag, Offset offset, bool isLive = false) => (tag, isLive) switch
    {
        (null, false) => ((ICurrentAllEventsQuery)client.ReadJournal).CurrentAllEvents(offset),
        (null, true) => ((IAllEventsQuery)client.ReadJournal).AllEvents(offset),
        (_, false) => ((ICurrentEventsByTagQuery)client.ReadJournal).CurrentEventsByTag(tag, offset),
        (_, true) => ((IEventsByTagQuery)client.ReadJournal).EventsByTag(tag, offset),
    };

    private static string Text(IEnumerable<EventEnvelope> events) => string.Join(", ", events.Select(
        found => $"{found.PersistenceId} {found.SequenceNr} {found.Event} {string.Join('+', found.Tags.Order(StringComparer.Ordinal))}"));

    private T Pick<T>(IReadOnlyList<T> choices) => choices[_random.Next(choices.Count)];

    private long Number(string id) => _random.NextInt64(_highest[id] + 2);

    private SnapshotSelectionCriteria Criteria(string id)
        => new(_random.Next(3) == 0 ? long.MaxValue : Number(id), _random.Next(2) == 0 ? DateTime.MaxValue : Noon.AddSeconds(_random.Next(_trace.Count)));

    private AtomicWrite Next(string id, params object[] events) => Atomic(id, (_highest[id] += events.Length) - events.Length + 1, events);

    private object NewEvent()
    {
        object payload = _random.Next(2) == 0 ? $"{_random.Next(1000)}" : new Strict($"{_random.Next(1000)}");
        return Tags.Where(_ => _random.Next(3) == 0).ToArray() is [_, ..] tags ? Tag(payload, tags) : payload;
    }

    // Sql has no purge, so it stands for a store that never had the id's former life.
    private async Task PurgeAsync(ActorSystem system, string id)
    {
        var kind = Pick(PendingRequest.Kinds);
        _trace.Add($"purge {id} with a pending {kind}");
        await _ours.WriteAsync(Atomic(id, 1, NewEvent(), NewEvent()));
        await _ours.SaveAsync(id, 2, "former");
        await PendingRequest.RunAsync(system, new PluginClient(system, PluginFixture.Twin), kind, id, async () =>
        {
            await EtcdPersistence.PurgeAsync(system, id);
            if (_random.Next(3) > 0)
            {
                await WriteAsync(Next(id, NewEvent()));
                await SaveAsync(id);
            }
        });
        await ReplayAsync(id, 1, long.MaxValue, long.MaxValue);
        await LoadAsync(id, SnapshotSelectionCriteria.Latest);
    }

    private Task PersistAsync(string id)
        => WriteAsync([.. Enumerable.Range(0, _random.Next(1, 3)).Select(_ => Next(id, [.. Enumerable.Range(0, _random.Next(1, 4)).Select(_ => NewEvent())]))]);

    // A stored write follows, because only this plug-in counts rejected events towards the highest sequence number.
    private Task RejectAsync(string id) => WriteAsync(Next(id, NewEvent(), new Strict(string.Empty)), Next(id, NewEvent()));

    private Task WriteAsync(params AtomicWrite[] writes) => CompareAsync(
        $"write {writes[0].PersistenceId} {writes[0].LowestSequenceNr} to {writes[^1].HighestSequenceNr}",
        async client => string.Join(' ', (await client.TryWriteAsync(writes)).Select(static response => response.GetType().Name)));

    private Task DeleteAsync(string id, long to) => BothAsync($"delete {id} to {to}", client => client.DeleteAsync(id, to));

    private Task ReplayAsync(string id, long from, long to, long max) => CompareAsync($"replay {id} {from} to {to}, at most {max}", async client =>
    {
        // Sql reports 0 for a replay that starts after the last event; an actor then keeps the number of its snapshot.
        var (events, highest) = await client.ReplayAsync(id, from, to, max);
        return $"{string.Join(", ", events.Select(static found => $"{found.SequenceNr} {found.Payload}"))}; highest {Math.Max(highest, from - 1)}";
    });

    private async Task SaveAsync(string id)
    {
        var time = Noon.AddSeconds(_trace.Count);
        var state = $"{_trace.Count}".PadRight(_random.Next(4) == 0 ? 40_000 : 0);
        await BothAsync($"save {id} {_highest[id]}", client => client.SaveAsync(id, _highest[id], state, time));
        if (_random.Next(2) == 0)
        {
            // Sql would lose the saved snapshot, so it stands for a store in which nothing has happened.
            _trace.Add("failed save");
            await _ours.AskSnapshotsAsync<SaveSnapshotFailure>(new SaveSnapshot(new SnapshotMetadata(id, _highest[id], time.AddSeconds(1)), new Strict(string.Empty)));
        }
    }

    private Task DeleteSnapshotsAsync(string id)
    {
        var (criteria, one) = (Criteria(id), new SnapshotMetadata(id, _highest[id], DateTime.SpecifyKind(DateTime.MinValue, DateTimeKind.Utc)));
        return _random.Next(2) == 0
            ? BothAsync($"delete {one}", client => client.AskSnapshotsAsync<DeleteSnapshotSuccess>(new DeleteSnapshot(one)))
            : BothAsync($"delete {id} {criteria}", client => client.AskSnapshotsAsync<DeleteSnapshotsSuccess>(new DeleteSnapshots(id, criteria)));
    }

    private Task LoadAsync(string id, SnapshotSelectionCriteria criteria) => CompareAsync($"load {id} {criteria}", async client =>
        await client.LoadAsync(id, criteria) is { Snapshot: string state } found ? $"{found.Metadata.SequenceNr} {found.Metadata.Timestamp.Ticks} {state.Trim()} {state.Length}" : "none");

    private Task QueryByIdAsync(string id, long from, long to)
        => QueryAsync($"query {id} {from} to {to}", client => ((ICurrentEventsByPersistenceIdQuery)client.ReadJournal).CurrentEventsByPersistenceId(id, from, to));

    private async Task QueryByOffsetAsync()
    {
        var start = _random.Next(2) == 0 ? Offset.NoOffset() : new FromEnd(_random.Next(1, 5));
        var (tag, ours, sql) = _offsets.Count > 0 && _random.Next(2) == 0 ? Pick(_offsets) : (Pick<string?>([.. Tags, null, null]), start, start);
        var results = await QueryAsync($"query {tag} after {sql}", client => ByOffset(client, tag, client == _ours ? ours : sql));
        _offsets.AddRange(results.Select(found => (tag, found.Ours.Offset, found.Sql.Offset)));
    }

    private async Task<IEnumerable<(EventEnvelope Ours, EventEnvelope Sql)>> QueryAsync(string operation, Func<PluginClient, Source<EventEnvelope, NotUsed>> query)
    {
        var (expected, actual) = (await _sql.AllAsync(query(_sql)), await _ours.AllAsync(query(_ours)));
        Check(operation, Text(expected), Text(actual));
        Check("with limited demand", Text(expected), Text(await _ours.ExactlyAsync(query(_ours), expected.Length)));
        return actual.Zip(expected);
    }

    // Reads a live query one element at a time, and writes meanwhile. Only the last event that is written ends the query.
    private async Task FollowAsync(string id)
    {
        var (tag, last) = (Pick<string?>([.. Tags, null, id]), $"last {_trace.Count}");
        var readers = new[] { _ours, _sql }.ToDictionary(static client => client, client => client.Open(
            (tag == id ? ((IEventsByPersistenceIdQuery)client.ReadJournal).EventsByPersistenceId(id, 0, long.MaxValue) : ByOffset(client, tag, Offset.NoOffset(), isLive: true))
            .TakeWhile(found => !last.Equals(found.Event))));
        await PersistAsync(Pick(Ids));
        await WriteAsync(Next(id, NewEvent(), Tag(last, Tags)));
        await CompareAsync($"follow {tag}", async client =>
        {
            var events = new List<EventEnvelope>();
            while (await readers[client]() is { } found)
            {
                events.Add(found);
            }

            return Text(events);
        });
    }

    private Task BothAsync(string operation, Func<PluginClient, Task> run)
    {
        _trace.Add(operation);
        return Task.WhenAll(run(_sql), run(_ours));
    }

    private async Task CompareAsync(string operation, Func<PluginClient, Task<string>> run) => Check(operation, await run(_sql), await run(_ours));

    private void Check(string operation, string expected, string actual)
    {
        _trace.Add(operation);
        if (expected != actual)
        {
            Assert.Fail($"ACTOR_ETCD_SPECS_SEED={seed}: {operation}\nSql:  {expected}\nours: {actual}\nafter: {string.Join("; ", _trace.TakeLast(40))}");
        }
    }
}
