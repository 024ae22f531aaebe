using ActorEtcd.Client;
using ActorEtcd.Host.Member.Runtime;
using ActorEtcd.Persistence.Embedding;
using ActorEtcd.Specs.Support;
using Akka.Actor;
using Akka.Configuration;

namespace ActorEtcd.Specs.Host.Member.Embedding;

/// <summary>An application's actor system with an embedded node, by default a single-member cluster.</summary>
internal sealed class Application : IAsyncDisposable
{
    public static readonly TimeSpan WaitTimeout = TimeSpan.FromSeconds(60);

    private Application(ActorSystem system) => System = system;

    public ActorSystem System { get; }

    public Etcd Etcd => Etcd.Get(System);

    public static Application Start(TempDir data, string config = "", string name = "shop") => new(ActorSystem.Create(
        name,
        ConfigurationFactory.ParseString(config).WithFallback(ConfigurationFactory.ParseString($$"""
            akka {
              loglevel = WARNING
              stdout-loglevel = OFF
              etcd.data-directory = {{MemberHocon.Quote(Path.Combine(data.Path, "etcd"))}}
            }
            """))));

    /// <summary>Stops the apply actor to simulate a fault.</summary>
    public void Break() => Break(System);

    /// <inheritdoc cref="Break()"/>
    public static void Break(ActorSystem application)
        => EmbeddedMember.Get(application).System.ActorSelection("/user/etcd/apply").Tell(PoisonPill.Instance);

    public async ValueTask DisposeAsync() => await System.Terminate();
}
