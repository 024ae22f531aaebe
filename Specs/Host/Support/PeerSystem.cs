using System.Collections.Immutable;
using System.Net;
using ActorEtcd.Host.Client.Dialing;
using ActorEtcd.Host.Member.Transport;
using ActorEtcd.Members;
using ActorEtcd.Persistence;
using ActorEtcd.Specs.Support;
using Akka.Actor;
using Akka.Actor.Setup;
using Akka.Configuration;
using Akka.Remote;
using Akka.Remote.Transport;

namespace ActorEtcd.Specs.Host.Support;

/// <summary>An actor system that others reach as a member, by the members' own transport; on loopback.</summary>
internal sealed record PeerSystem(ActorSystem System, PeerTransportSetup Setup)
{
    public const ulong ClusterId = 7;

    private static readonly Config Defaults = ConfigurationFactory.ParseString("""
        akka {
          loglevel = WARNING
          loggers = ["Akka.TestKit.TestEventListener, Akka.TestKit"]
          actor.provider = remote
          coordinated-shutdown { exit-clr = off, run-by-clr-shutdown-hook = off, run-by-actor-system-terminate = off }
          remote {
            enabled-transports = ["akka.remote.etcd"]
            retry-gate-closed-for = 200ms
            handshake-timeout = 5s
            log-remote-lifecycle-events = off
            flush-wait-on-shutdown = 300ms
            transport-failure-detector { heartbeat-interval = 1s, acceptable-heartbeat-pause = 3s }
          }
        }
        """).WithFallback(PersistenceConfig.Default());

    public MemberId Id => Setup.Self;

    public Address Address => MemberAddresses.In(System).Of(Id);

    /// <summary>A member with a free port.</summary>
    public static ActorEtcd.Members.Member NewMember(ulong id, string scheme = "http")
        => new(new MemberId(id), $"m{id}", [$"{scheme}://127.0.0.1:{FreePorts.Next()}"], []);

    public static PeerTransportSetup SetupOf(ActorEtcd.Members.Member self, PeerBook peers, IPeerTls? tls = null) => new()
    {
        Self = self.Id,
        ClusterId = ClusterId,
        Peers = peers,
        Listen = [.. self.PeerUrls.Select(PeerUrl.Parse).OfType<PeerUrl>().Select(static url => new PeerListenEndPoint(url.Resolve().First(), url.IsTls))],
        Tls = tls,
    };

    public static PeerSystem Start(PeerTransportSetup setup, string config = "") => Start(setup, ConfigurationFactory.ParseString(config));

    public static PeerSystem Start(PeerTransportSetup setup, Config config) => new(
        ActorSystem.Create(
            $"member-{setup.Self}",
            ActorSystemSetup.Create(BootstrapSetup.Create().WithConfig(config.WithFallback(Defaults)), setup)),
        setup);

    /// <summary>Drops traffic to and from the other system. Like all fault injection, requires the <c>trttl</c> adapter.</summary>
    public Task CutAsync(PeerSystem other) => ThrottleAsync(other.Id, ThrottleTransportAdapter.Direction.Both, Blackhole.Instance);

    public Task HealAsync(PeerSystem other) => ThrottleAsync(other.Id, ThrottleTransportAdapter.Direction.Both, Unthrottled.Instance);

    public Task ThrottleAsync(MemberId other, ThrottleTransportAdapter.Direction direction, ThrottleMode mode)
        => ManageAsync(new SetThrottle(PlainAddressOf(other), direction, mode));

    // The adapter knows the others by the addresses below Akka's own protocol.
    private static Address PlainAddressOf(MemberId member)
        => new(MemberAddresses.Scheme, MemberAddresses.SystemName, member.ToString(), MemberAddresses.Port);

    private async Task ManageAsync(object command)
    {
        if (!await ((IRemoteActorRefProvider)((ExtendedActorSystem)System).Provider).Transport.ManagementCommand(command))
        {
            throw new InvalidOperationException($"no transport adapter takes {command}");
        }
    }
}
