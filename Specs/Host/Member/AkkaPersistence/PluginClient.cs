using System.Collections.Immutable;
using System.Threading.Channels;
using ActorEtcd.Client;
using ActorEtcd.Specs.Support;
using Akka;
using Akka.Actor;
using Akka.Persistence;
using Akka.Persistence.Journal;
using Akka.Persistence.Query;
using Akka.Streams;
using Akka.Streams.Dsl;
using Reactive.Streams;
using Xunit;
using PersistenceProvider = Akka.Persistence.Persistence;

namespace ActorEtcd.Specs.Host.Member.AkkaPersistence;

/// <summary>Speaks the protocol between a persistent actor and its plug-ins.</summary>
internal sealed class PluginClient(ActorSystem system, string name = "etcd")
{
    public const string Writer = "writer-1";

    public EtcdReadJournal Queries => (EtcdReadJournal)ReadJournal;

    public IReadJournal ReadJournal => system.ReadJournalFor<IReadJournal>($"akka.persistence.query.journal.{name}");

    public IActorRef Journal => PersistenceProvider.Instance.Apply(system).JournalFor($"akka.persistence.journal.{name}");

    public IActorRef Snapshots => PersistenceProvider.Instance.Apply(system).SnapshotStoreFor($"akka.persistence.snapshot-store.{name}");

    public static string Unique() => Guid.NewGuid().ToString("N");

    public static Tagged Tag(object payload, params string[] tags) => new(payload, tags);

    public static AtomicWrite Atomic(string id, long first, params object[] events) => new(events
        .Select(IPersistentRepresentation (payload, index) => new Persistent(payload, first + index, id, writerGuid: Writer))
        .ToImmutableList());

    /// <returns>The response for each event.</returns>
    public async Task<object[]> TryWriteAsync(params AtomicWrite[] writes)
    {
        var left = 1 + writes.Sum(static write => write.Size);
        var responses = await ExchangeAsync(reply => new WriteMessages(writes, reply, actorInstanceId: 1), _ => --left == 0);
        Assert.Equal(responses[1] is WriteMessageFailure ? typeof(WriteMessagesFailed) : typeof(WriteMessagesSuccessful), responses[0].GetType());
        return [.. responses.Skip(1)];
    }

    public async Task WriteAsync(params AtomicWrite[] writes) => Assert.All(
        await TryWriteAsync(writes),
        static response => Assert.True(response is WriteMessageSuccess, $"{response} {(response as WriteMessageFailure)?.Cause}"));

    public async Task<(IPersistentRepresentation[] Events, long Highest)> ReplayAsync(string id, long from = 1, long to = long.MaxValue, long max = long.MaxValue)
    {
        var responses = await ExchangeAsync(reply => new ReplayMessages(from, to, max, id, reply), static response => response is not ReplayedMessage);
        return responses[^1] is ReplayMessagesFailure failure
            ? throw failure.Cause
            : ([.. responses.OfType<ReplayedMessage>().Select(static replayed => replayed.Persistent)], ((RecoverySuccess)responses[^1]).HighestSequenceNr);
    }

    public async Task<string> EventsAsync(string id) => string.Join(' ', (await ReplayAsync(id)).Events.Select(static found => found.Payload));

    public async Task DeleteAsync(string id, long to)
        => Assert.IsType<DeleteMessagesSuccess>((await ExchangeAsync(reply => new DeleteMessagesTo(id, to, reply), static _ => true))[0]);

    public async Task<T> AskSnapshotsAsync<T>(object request) => Assert.IsType<T>(await Snapshots.Ask<object>(request, PluginFixture.WaitTimeout));

    public Task SaveAsync(string id, long sequenceNr, object state, DateTime? timestamp = null)
        => AskSnapshotsAsync<SaveSnapshotSuccess>(new SaveSnapshot(new SnapshotMetadata(id, sequenceNr, timestamp ?? DateTime.UtcNow), state));

    public async Task<SelectedSnapshot?> LoadAsync(string id, SnapshotSelectionCriteria? criteria = null, long to = long.MaxValue)
        => (await AskSnapshotsAsync<LoadSnapshotResult>(new LoadSnapshot(id, criteria ?? SnapshotSelectionCriteria.Latest, to))).Snapshot;

    public async Task<T[]> AllAsync<T>(Source<T, NotUsed> source) => [.. await source.RunWith(Sink.Seq<T>(), system.Materializer()).WaitAsync(PluginFixture.WaitTimeout)];

    /// <summary>Requests this many elements, one at a time, and waits for the query to complete.</summary>
    public Task<T[]> ExactlyAsync<T>(Source<T, NotUsed> source, int demand)
    {
        var subscriber = new LimitedSubscriber<T>(demand);
        source.RunWith(Sink.FromSubscriber(subscriber), system.Materializer());
        return subscriber.Completed.Task.WaitAsync(PluginFixture.WaitTimeout);
    }

    /// <summary>Waits until the journal's health check reports this status.</summary>
    public Task UntilJournalIsAsync(PersistenceHealthStatus status) => Poll.UntilAsync($"the status {status}", PluginFixture.WaitTimeout, async () =>
        (await PersistenceProvider.Instance.Apply(system).CheckJournalHealthAsync(Journal.Path.Name)).Status == status);

    /// <summary>Runs a query. The function returns its next element, or null at its end.</summary>
    public Func<Task<T?>> Open<T>(Source<T, NotUsed> source)
        where T : class
    {
        var queue = source.RunWith(Sink.Queue<T>(), system.Materializer());
        return async () => await queue.PullAsync().WaitAsync(PluginFixture.WaitTimeout) is { HasValue: true } next ? next.Value : null;
    }

    /// <summary>What follows an id or tag of letters and digits in the keys of one kind.</summary>
    public async Task<string[]> KeysAsync(string kind, string name)
    {
        var prefix = $"/akka/persistence/v1/{kind}/{name}";
        var keys = new ActorEtcd.Messages.RangeRequest { Key = prefix, RangeEnd = EtcdRange.Prefix(prefix).End, KeysOnly = true };
        return [.. (await Etcd.Get(system).Transaction().Then(keys).CommitAsync()).Entries.Select(entry => entry.Key.ToString()[prefix.Length..])];
    }

    private async Task<List<object>> ExchangeAsync(Func<IActorRef, object> request, Func<object, bool> isLast)
    {
        var received = Channel.CreateUnbounded<object>();
        var reply = system.ActorOf(Props.Create(() => new Receiver(received.Writer)));
        Journal.Tell(request(reply));
        var responses = new List<object>();
        do
        {
            responses.Add(await received.Reader.ReadAsync().AsTask().WaitAsync(PluginFixture.WaitTimeout));
        }
        while (!isLast(responses[^1]));

        system.Stop(reply);
        return responses;
    }

    private sealed class LimitedSubscriber<T>(int demand) : ISubscriber<T>
    {
        private readonly List<T> _elements = [];
        private ISubscription? _subscription;

        public TaskCompletionSource<T[]> Completed { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public void OnSubscribe(ISubscription subscription)
        {
            _subscription = subscription;
            RequestNext();
        }

        public void OnNext(T element)
        {
            _elements.Add(element);
            RequestNext();
        }

        public void OnError(Exception cause) => Completed.SetException(cause);

        public void OnComplete() => Completed.SetResult([.. _elements]);

        private void RequestNext()
        {
            if (_elements.Count < demand)
            {
                _subscription!.Request(1);
            }
        }
    }

    private sealed class Receiver(ChannelWriter<object> received) : UntypedActor
    {
        protected override void OnReceive(object message) => received.TryWrite(message);
    }
}
