using ActorEtcd.Client;
using ActorEtcd.Specs.Host.Member.AkkaPersistence;
using ActorEtcd.Specs.Host.Member.Api;
using ActorEtcd.Specs.Host.Member.Hosting;
using ActorEtcd.Specs.Support;
using Akka;
using Akka.Actor;
using Akka.Configuration.Hocon;
using Akka.Coordination;
using Akka.Hosting;
using Akka.Persistence;
using Akka.Remote.Hosting;
using Akka.Streams.Dsl;
using Google.Protobuf.WellKnownTypes;
using Microsoft.Extensions.DependencyInjection;
using Xunit;

namespace ActorEtcd.Specs.Host.Member.Embedding;

/// <summary>The store changes nothing else in an application, which behaves the same as a member, as a lone node and as a client.</summary>
public abstract class GuestContract : IAsyncLifetime, IDisposable
{
    private const string Defaults = """
        akka {
          loglevel = OFF
          stdout-loglevel = OFF
          coordinated-shutdown { default-phase-timeout = 60s, phases.actor-system-terminate.timeout = 60s }
        }
        """;

    /// <summary>The store's own keys, and the two exceptions that the page about embedding states.</summary>
    private static readonly string[] AddedKeys =
    [
        "akka.etcd.", "akka.discovery.etcd.", "akka.extensions", "akka.actor.serialization-bindings.ActorEtcd.Client.",
        "akka.actor.serializers.", "akka.actor.serialization-identifiers.", "akka.actor.serialization-settings.primitive.",
        "akka.coordinated-shutdown.run-by-clr-shutdown-hook", "akka.actor.serialization-bindings.Google.Protobuf.IMessage",
    ];

    private static readonly TimeSpan Timeout = Application.WaitTimeout;

    private readonly TempDir _data = new();
    private readonly EtcdOptions _options = new();
    private Instance? _other;

    public abstract Task InitializeAsync();

    public async Task DisposeAsync() => await (_other?.DisposeAsync() ?? ValueTask.CompletedTask);

    public void Dispose()
    {
        _data.Dispose();
        GC.SuppressFinalize(this);
    }

    [Fact]
    public async Task Actor_system_with_the_store_has_the_settings_serializers_and_actors_of_one_without()
    {
        string[] without = [];
        await HostAsync(static _ => { }, system => Task.FromResult(without = Describe(system)));

        await RunAsync(system =>
        {
            var with = Describe(system);
            Assert.Equal([], without.Except(with).Where(static line => !line.StartsWith("akka.extensions", StringComparison.Ordinal) && !line.Contains("clr-shutdown-hook", StringComparison.Ordinal)));
            Assert.Equal([], with.Except(without).Where(static line => !AddedKeys.Any(key => line.StartsWith(key, StringComparison.Ordinal))));
            return Task.CompletedTask;
        });
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public Task Actor_named_etcd_runs_beside_the_store(bool isFirst) => RunAsync(
        async system =>
        {
            if (!isFirst)
            {
                system.ActorOf(Props.Create<Echo>(), "etcd");
            }

            Assert.Equal("mine", await system.ActorSelection("/user/etcd").Ask<string>("mine", Timeout));
            await WriteAsync(system, "a");
        },
        akka => akka.WithExtensions(isFirst ? [typeof(EarlyActor)] : []));

    [Fact]
    public Task Serialization_checks_of_the_application_leave_the_store_working() => RunAsync(
        static async system =>
        {
            var etcd = Etcd.Get(system);
            var received = new TaskCompletionSource<object>(TaskCreationOptions.RunContinuationsAsynchronously);
            using var watch = etcd.Watch("a", system.ActorOf(Props.Create(() => new Listener(received)).WithDeploy(Deploy.Local)));
            await WriteAsync(system, "a");

            Assert.Equal("a = 1", (await received.Task.WaitAsync(Timeout)).ToString());
            Assert.Single((await etcd.ListAndWatchSource(EtcdRange.Key("a")).RunWith(Sink.First<EtcdUpdate>(), system).WaitAsync(Timeout)).Events);
            await Poll.UntilAsync("the lease", Timeout, () => LeaseProvider.Get(system).GetLease("job", "akka.etcd.coordination", "me").Acquire());
            await system.ActorOf(Props.Create<Notes>()).Ask<bool>("milk", Timeout);
            Assert.Equal(["milk"], await system.ActorOf(Props.Create<Notes>()).Ask<object[]>(true, Timeout));
        },
        static akka => akka.WithEtcdPersistence().AddHocon("akka.actor { serialize-messages = on, serialize-creators = on }", HoconAddMode.Prepend));

    [Fact]
    public Task Scheduler_and_deployments_of_the_application_do_not_reach_the_store() => RunAsync(
        static system => WriteAsync(system, "a"),
        static akka => akka.AddHocon(
            """
            akka.scheduler.implementation = "Akka.TestKit.TestScheduler, Akka.TestKit"
            akka.actor.deployment { "/etcd/*" { dispatcher = missing } }
            """,
            HoconAddMode.Prepend));

    [Fact]
    public async Task Last_shutdown_task_and_stopping_actor_can_write()
    {
        await RunAsync(static system =>
        {
            CoordinatedShutdown.Get(system).AddTask(CoordinatedShutdown.PhaseBeforeActorSystemTerminate, "flush", async () =>
            {
                await WriteAsync(system, "last/task");
                return Done.Instance;
            });

            // Akka awaits only the callback that was registered last, so the node cannot rely on one to release its directory.
            system.RegisterOnTermination(static () => { });
            return system.ActorOf(Props.Create<LastWriter>()).Ask<ActorIdentity>(new Identify(1), Timeout);
        });

        await RunAsync(static async system => Assert.Equal(
            ["last/actor", "last/task"], (await Etcd.Get(system).GetPrefixAsync("last/")).Select(static entry => entry.Key.ToString())));
    }

    // Release 0.2.0 gave every member the serializers of Akka.Remote. The snapshot nests one of them in Akka.Persistence's own.
    [Fact]
    public async Task Events_and_snapshots_stored_with_the_serializers_of_remoting_are_recovered_without_remoting()
    {
        object[] stored =
        [
            new AtLeastOnceDeliverySnapshot(1, [new UnconfirmedDelivery(1, ActorPath.Parse("akka://shop/user/till"), "bread")]),
            "milk", 1, 2L, new Duration { Seconds = 3 }, new RemoteScope(Address.Parse("akka.tcp://shop@till:1")),
        ];
        await RunAsync(
            async system =>
            {
                Assert.Equal([17, 17, 17, 2, 16], stored.Skip(1).Select(value => system.Serialization.FindSerializerFor(value).Identifier));
                var notes = system.ActorOf(Props.Create<Notes>());
                foreach (var value in stored.Prepend("before the snapshot"))
                {
                    await notes.Ask<bool>(value, Timeout);
                }
            },
            static akka => akka.WithRemoting("127.0.0.1", 0).WithEtcdPersistence());

        await RunAsync(
            async system => Assert.Equal(stored, await system.ActorOf(Props.Create<Notes>()).Ask<object[]>(true, Timeout)),
            static akka => akka.WithEtcdPersistence());
    }

    [Fact]
    public Task Values_that_JSON_alters_are_recovered_unchanged() => RunAsync(
        async system =>
        {
            const string Date = "2024-01-01T10:00:00+02:00";
            object[] values = [Date, new BytesValue { Value = Google.Protobuf.ByteString.CopyFrom(1, 2) }];
            var client = new PluginClient(system);
            foreach (var (index, value) in values.Index())
            {
                await client.WriteAsync(PluginClient.Atomic("p", index + 1, value));
                await client.SaveAsync("p", index + 1, value);
                Assert.Equal(value, (await client.ReplayAsync("p")).Events[index].Payload);
                Assert.Equal(value, (await client.LoadAsync("p"))?.Snapshot);
            }

            // Other journals keep the binding that they had in release 0.2.0.
            Assert.Equal(_options.InitialCluster is null ? 1 : 2, system.Serialization.FindSerializerFor(new Duration()).Identifier);
        },
        static akka => akka.WithEtcdPersistence());

    [Fact]
    public Task Remoting_added_after_the_store_has_only_its_own_transport() => HostAsync(
        akka => akka.WithEtcd(_options).WithRemoting("127.0.0.1", 0),
        static system =>
        {
            var provider = (Akka.Remote.IRemoteActorRefProvider)((ExtendedActorSystem)system).Provider;
            Assert.Equal("akka.tcp", Assert.Single(provider.Transport.Addresses).Protocol);
            return WriteAsync(system, "a");
        });

    private static string[] Describe(ActorSystem system) =>
    [
        $"address {((ExtendedActorSystem)system).Provider.DefaultAddress}",
        .. ((ActorRefWithCell)((ExtendedActorSystem)system).Guardian).Children.Select(static child => $"actor {child.Path}"),
        .. new object[] { "text", 1, 1L, PoisonPill.Instance, system.DeadLetters }
            .Select(value => $"serializer {system.Serialization.FindSerializerFor(value).Identifier} for {value}"),
        .. Flatten("akka", system.Settings.Config.GetValue("akka")),
    ];

    private static IEnumerable<string> Flatten(string path, HoconValue value)
        => value.IsObject() ? value.GetObject().Items.SelectMany(item => Flatten($"{path}.{item.Key}", item.Value)) : [$"{path} = {value}"];

    private static Task WriteAsync(ActorSystem system, string key)
        => Poll.UntilAsync($"a put of {key}", Timeout, async () => await Etcd.Get(system).PutAsync(key, "1").WaitAsync(Timeout) > 0);

    private static Task HostAsync(Action<AkkaConfigurationBuilder> configure, Func<ActorSystem, Task> test)
    {
        var builder = TestHosts.NewBuilder();
        builder.Services.AddAkka("shop", akka => configure(akka.AddHocon(Defaults, HoconAddMode.Prepend)));
        return builder.RunAsync(services => test(services.GetRequiredService<ActorSystem>()));
    }

    private Task RunAsync(Func<ActorSystem, Task> test, Func<AkkaConfigurationBuilder, AkkaConfigurationBuilder>? configure = null) => HostAsync(
        akka => (configure?.Invoke(akka) ?? akka).WithEtcd(_options),
        async system =>
        {
            await WriteAsync(system, "ready");
            await test(system);
        });

    public sealed class AsLoneNode : GuestContract
    {
        public override Task InitializeAsync()
        {
            _options.DataDirectory = _data.Path;
            return Task.CompletedTask;
        }
    }

    [Trait("Category", "Extended")]
    public sealed class AsMember : GuestContract
    {
        public override async Task InitializeAsync()
        {
            var cluster = $"shop=http://127.0.0.1:{FreePorts.Next()},other=http://127.0.0.1:{FreePorts.Next()}";
            (_options.Name, _options.DataDirectory, _options.InitialCluster) = ("shop", Path.Combine(_data.Path, "shop"), cluster);
            _other = await Instance.StartAsync(etcd => (etcd.Name, etcd.DataDirectory, etcd.InitialCluster) = ("other", Path.Combine(_data.Path, "other"), cluster));
        }
    }

    [Trait("Category", "Extended")]
    public sealed class AsClient : GuestContract
    {
        public override async Task InitializeAsync()
        {
            _options.Endpoints = $"http://127.0.0.1:{FreePorts.Next()}";
            _other = await Instance.StartAsync(etcd => (etcd.DataDirectory, etcd.ClientUrls) = (_data.Path, _options.Endpoints));
            await _other.Etcd.Node.WaitAsync(Timeout);
        }
    }

    /// <summary>Takes the name before the store's extension is loaded.</summary>
    public sealed class EarlyActor : ExtensionIdProvider<EarlyActor>, IExtension
    {
        public override EarlyActor CreateExtension(ExtendedActorSystem system)
        {
            system.ActorOf(Props.Create<Echo>(), "etcd");
            return this;
        }
    }

    private sealed class Echo : UntypedActor
    {
        protected override void OnReceive(object message) => Sender.Tell(message);
    }

    private sealed class Listener(TaskCompletionSource<object> received) : UntypedActor
    {
        protected override void OnReceive(object message) => received.TrySetResult(message);
    }

    private sealed class LastWriter : ReceiveActor
    {
        private readonly ActorSystem _system = Context.System;

        protected override void PostStop() => Task.Run(() => WriteAsync(_system, "last/actor")).GetAwaiter().GetResult();
    }

    /// <summary>Stores what it receives, and responds to <c>true</c> with what it has recovered.</summary>
    private sealed class Notes : ReceivePersistentActor
    {
        public Notes()
        {
            List<object> recovered = [];
            IActorRef? saver = null;
            Recover<SnapshotOffer>(offer => recovered.Add(offer.Snapshot));
            Recover<RecoveryCompleted>(static _ => { });
            RecoverAny(recovered.Add);
            Command<bool>(_ => Sender.Tell(recovered.ToArray()));
            Command<SaveSnapshotSuccess>(_ => saver.Tell(true));
            Command<AtLeastOnceDeliverySnapshot>(snapshot =>
            {
                saver = Sender;
                SaveSnapshot(snapshot);
            });
            CommandAny(note => Persist(note, _ => Sender.Tell(true)));
        }

        public override string PersistenceId => "notes";
    }
}
