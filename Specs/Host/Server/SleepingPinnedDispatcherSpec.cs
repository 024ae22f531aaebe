using ActorEtcd.Checkpoints;
using ActorEtcd.Host.Server;
using ActorEtcd.Host.Server.Startup;
using Akka.Actor;
using Akka.Configuration;
using Xunit;

namespace ActorEtcd.Specs.Host.Server;

public sealed class SleepingPinnedDispatcherSpec
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(60);

    [Fact]
    public async Task Disk_actor_of_a_server_has_its_own_thread_until_it_stops()
    {
        var config = ConfigurationFactory
            .ParseString($"akka.loggers = [], {CheckpointActor.Dispatcher}.shutdown-timeout = 10ms")
            .WithFallback(AkkaConfig.ForActorsAlone());
        using var system = ActorSystem.Create("pinned", config);
        Assert.IsType<SleepingPinnedDispatcher>(system.Dispatchers.Lookup(CheckpointActor.Dispatcher).Configurator);
        var props = Props.Create(() => new ThreadReporter()).WithDispatcher(CheckpointActor.Dispatcher);
        var (first, second) = (system.ActorOf(props), system.ActorOf(props));

        var thread = await first.Ask<Thread>("which", Timeout);
        Assert.Same(thread, await first.Ask<Thread>("which", Timeout));
        Assert.NotSame(thread, await second.Ask<Thread>("which", Timeout));

        system.Stop(first);
        Assert.True(thread.Join(Timeout));
    }

    private sealed class ThreadReporter : UntypedActor
    {
        protected override void OnReceive(object message) => Sender.Tell(Thread.CurrentThread);
    }
}
