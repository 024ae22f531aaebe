using System.Runtime.CompilerServices;
using ActorEtcd.Client;
using ActorEtcd.Host.Member.AkkaPersistence;
using ActorEtcd.Messages;
using Akka.Actor;
using Akka.Persistence;

namespace ActorEtcd.Specs.Host.Member.AkkaPersistence;

/// <summary>One node's access to a real store, whose requests a spec can lose, delay and count.</summary>
internal sealed class FaultyStore : PluginStore
{
    private readonly ActorSystem _system;
    private readonly EventWriter _writer;

    public FaultyStore(ActorSystem system, PluginSettings settings)
        : base(system, settings) => (_system, _writer) = (system, new EventWriter(this));

    /// <summary>Runs in place of each request.</summary>
    public Func<EtcdTransaction, Task<EtcdTransactionResult>> Send { get; set; } = Deliver;

    public Func<Task> BeforeWatch { get; set; } = static () => Task.CompletedTask;

    public List<EtcdTransactionResult> Results { get; } = [];

    public static PluginSettings NewSettings() => new(new KeyLayout($"/{PluginClient.Unique()}/"), RequestBytesMax: 16_384, OpsMax: 128, PluginFixture.WaitTimeout);

    public static Task<EtcdTransactionResult> Deliver(EtcdTransaction transaction) => transaction.CommitAsync();

    /// <summary>Applies every request twice: the first response is lost.</summary>
    public void LoseResponses()
    {
        var count = 0;
        Send = async transaction => await Deliver(transaction) is var result && ++count % 2 == 0 ? result : throw new EtcdException(EtcdError.TimeoutDueToLeaderFail);
    }

    public Task WriteAsync(AtomicWrite write, bool isWriterAlive = true)
    {
        var batch = new WriteBatch(Settings, write.PersistenceId, () => isWriterAlive);
        batch.Add(write, atomic => EventRecord.Of((ExtendedActorSystem)_system, atomic));
        return _writer.WriteAsync(batch.Appends, Revision).WaitAsync(PluginFixture.WaitTimeout);
    }

    public PurgeFence Fence(string id, bool isWriterAlive = true) => new(this, id, Revision, () => isWriterAlive);

    public Task DeleteAsync(string id, long to, long highest) => new EventLog(this).DeleteAsync(Fence(id), to, highest, CancellationToken.None);

    public Task<long> RecoverAsync(string id) => new EventLog(this).FenceAsync(id, CancellationToken.None);

    public async Task<string> EventsAsync(string id)
        => string.Join(' ', await new EventQueries(this, isLive: false).ByIdAsync(id, 1, long.MaxValue).Select(Text).ToArrayAsync());

    public string Text(FoundEvent found) => $"{found.Event.Payload.Deserialize(_system)}";

    /// <summary>Compacts all history, after two writes that move the revision past every watch that has not started.</summary>
    public async Task CompactAsync()
    {
        var etcd = Etcd.Get(_system);
        await etcd.PutAsync("other", "");
        await (await etcd.Node).CompactAsync(new CompactionRequest(await etcd.PutAsync("other", "")));
    }

    protected override async Task<EtcdTransactionResult> SendAsync(EtcdTransaction transaction, CancellationToken cancellationToken)
    {
        var result = await Send(transaction).WaitAsync(cancellationToken);
        lock (Results)
        {
            Results.Add(result);
        }

        return result;
    }

    protected override async IAsyncEnumerable<IEnumerable<EtcdEvent>> WatchAsync(EtcdRange range, long fromRevision, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        await BeforeWatch();
        await foreach (var change in base.WatchAsync(range, fromRevision, cancellationToken))
        {
            yield return change;
        }
    }
}
