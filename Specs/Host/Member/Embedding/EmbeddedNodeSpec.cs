using System.Collections.Concurrent;
using ActorEtcd.Client;
using ActorEtcd.Persistence.Embedding;
using ActorEtcd.Specs.Support;
using Akka.Actor;
using Akka.Event;
using Akka.Persistence;
using Akka.Serialization;
using Xunit;

namespace ActorEtcd.Specs.Host.Member.Embedding;

/// <summary>An embedded node leaves the application in control of its actor system.</summary>
public sealed class EmbeddedNodeSpec : IDisposable
{
    private readonly TempDir _data = new();

    [Fact]
    public async Task Node_that_starts_again_has_its_data()
    {
        await using (var first = Application.Start(_data, name: "shop"))
        {
            await first.Etcd.PutAsync("config/timeout", "30s");
        }

        await using var second = Application.Start(_data, name: "warehouse");
        Assert.Equal("30s", (await second.Etcd.GetAsync("config/timeout"))?.ToString());
    }

    [Fact]
    public async Task Application_keeps_its_own_serializers_and_journal()
    {
        await using var application = Application.Start(_data, """
            akka.persistence.journal.plugin = "akka.persistence.journal.inmem"
            akka.persistence.snapshot-store.plugin = "akka.persistence.snapshot-store.inmem"
            """);
        await application.Etcd.PutAsync("a", "1");

        Assert.IsType<NewtonSoftJsonSerializer>(application.System.Serialization.FindSerializerForType(typeof(Uri)));
        var journal = await application.System.ActorOf(Props.Create(() => new OwnActor())).Ask<string>("which", Application.WaitTimeout);
        Assert.EndsWith("inmem", journal, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Node_without_its_data_directory_fails_and_leaves_the_application_alone()
    {
        await using var owner = Application.Start(_data);
        await owner.Etcd.Node.WaitAsync(Application.WaitTimeout);

        await using var other = Application.Start(_data);
        var failure = await Assert.ThrowsAsync<NodeFailedException>(() => other.Etcd.PutAsync("a", "1"));
        Assert.Contains(_data.Path, failure.Message, StringComparison.Ordinal);
        Assert.Equal(new EtcdHealth(IsHealthy: false, failure.Message), other.Etcd.Health);
        Assert.False(other.System.WhenTerminated.IsCompleted);
    }

    [Fact]
    public async Task Node_that_fails_is_reported_and_can_be_restarted()
    {
        await using var application = Application.Start(_data);
        var etcd = application.Etcd;
        await etcd.PutAsync("a", "1");
        var failed = new TaskCompletionSource<EtcdNodeFailed>(TaskCreationOptions.RunContinuationsAsynchronously);
        application.System.EventStream.Subscribe(
            application.System.ActorOf(Props.Create(() => new Receiver<EtcdNodeFailed>(failed))), typeof(EtcdNodeFailed));

        application.Break();
        Assert.Contains("apply", (await failed.Task.WaitAsync(Application.WaitTimeout)).Reason, StringComparison.Ordinal);
        Assert.False(etcd.Health.IsHealthy);
        await Assert.ThrowsAsync<NodeFailedException>(() => etcd.GetAsync("a"));

        await etcd.RestartAsync().WaitAsync(Application.WaitTimeout);
        Assert.Equal("1", (await etcd.GetAsync("a"))?.ToString());
        Assert.True(etcd.Health.IsHealthy);
    }

    [Fact]
    public async Task Application_that_stops_hears_of_no_dead_letters()
    {
        var application = Application.Start(_data);
        await application.Etcd.PutAsync("a", "1");
        using var watch = application.Etcd.Watch("a", ActorRefs.Nobody);
        _ = await application.Etcd.LockAsync("lock");
        await Task.WhenAll(Enumerable.Range(0, 100).Select(number => application.Etcd.PutAsync($"{number}", "1")));
        var letters = new DeadLetters(application.System);
        await application.DisposeAsync();
        Assert.True(letters.Found.Count == 0, string.Join('\n', letters.Found));
    }

    [Fact]
    public async Task Members_configured_by_hocon_need_no_remoting()
    {
        using var otherData = new TempDir();
        var cluster = $"akka.etcd.initial-cluster = \"default=http://127.0.0.1:{FreePorts.Next()},other=http://127.0.0.1:{FreePorts.Next()}\"";
        await using var one = Application.Start(_data, cluster);
        await using var other = Application.Start(otherData, $"{cluster}\nakka.etcd.name = other");
        await Task.WhenAll(one.Etcd.Node, other.Etcd.Node).WaitAsync(Application.WaitTimeout);
    }

    [Fact]
    public async Task Log_of_the_node_reaches_the_application()
    {
        await using var application = Application.Start(_data, "akka.loggers = [\"Akka.Event.StandardOutLogger\"]");
        await application.Etcd.Node.WaitAsync(Application.WaitTimeout);
        var logged = new TaskCompletionSource<Error>(TaskCreationOptions.RunContinuationsAsynchronously);
        application.System.EventStream.Subscribe(application.System.ActorOf(Props.Create(() => new Receiver<Error>(logged))), typeof(Error));

        EmbeddedMember.Get(application.System).System.Log.Error("of the node");
        Assert.Equal("of the node", (await logged.Task.WaitAsync(Application.WaitTimeout)).Message.ToString());
    }

    [Fact]
    public async Task Shutdown_that_keeps_the_actor_system_releases_the_data_directory()
    {
        await using var first = Application.Start(_data, "akka.coordinated-shutdown { terminate-actor-system = off, run-by-actor-system-terminate = off }");
        await first.Etcd.PutAsync("a", "1");
        await CoordinatedShutdown.Get(first.System).Run(CoordinatedShutdown.UnknownReason.Instance);

        await using var second = Application.Start(_data);
        Assert.Equal("1", await second.Etcd.GetAsync("a"));
    }

    [Fact]
    public async Task Serializer_of_the_application_with_an_id_of_remoting_keeps_it()
    {
        await using var application = Application.Start(_data, $$"""
            akka.actor.serializers.own = "{{typeof(OwnSerializer).AssemblyQualifiedName}}"
            akka.actor.serialization-bindings { "System.Version" = own }
            """);
        await application.Etcd.Node.WaitAsync(Application.WaitTimeout);

        Assert.Equal(new Version(), application.System.Serialization.Deserialize([], 17, typeof(Version)));
    }

    public void Dispose() => _data.Dispose();

    /// <summary>Keeps receiving during shutdown, when an actor would already have stopped.</summary>
    private sealed class DeadLetters : MinimalActorRef
    {
        private readonly ConcurrentQueue<string> _found = new();

        public DeadLetters(ActorSystem system)
        {
            Provider = ((ExtendedActorSystem)system).Provider;
            system.EventStream.Subscribe(this, typeof(DeadLetter));
        }

        public IReadOnlyCollection<string> Found => _found;

        public override ActorPath Path { get; } = new RootActorPath(Address.AllSystems) / "dead-letters-of-spec";

        public override IActorRefProvider Provider { get; }

        protected override void TellInternal(object message, IActorRef sender)
        {
            var letter = (DeadLetter)message;
            if (IsOfNode(letter.Recipient) || IsOfNode(letter.Sender) || letter.Message.ToString()!.Contains(nameof(ActorEtcd), StringComparison.Ordinal))
            {
                _found.Enqueue($"{letter.Message} from {letter.Sender} to {letter.Recipient}");
            }
        }

        private static bool IsOfNode(IActorRef actor) => actor.Path.Elements.Contains("etcd");
    }

    private sealed class OwnSerializer(ExtendedActorSystem system) : Serializer(system)
    {
        public override int Identifier => 17;

        public override bool IncludeManifest => false;

        public override byte[] ToBinary(object obj) => [];

        public override object FromBinary(byte[] bytes, Type type) => new Version();
    }

    private sealed class OwnActor : UntypedPersistentActor
    {
        public override string PersistenceId => "own";

        protected override void OnCommand(object message) => Sender.Tell(Journal.Path.Name);

        protected override void OnRecover(object message)
        {
        }
    }

    private sealed class Receiver<T>(TaskCompletionSource<T> task) : UntypedActor
    {
        protected override void OnReceive(object message) => task.TrySetResult((T)message);
    }
}
