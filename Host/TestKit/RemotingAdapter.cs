using Akka.Actor;
using Akka.Configuration;
using Akka.Hosting;
using Akka.Remote.Transport;

namespace ActorEtcd.TestKit;

/// <summary>
/// Puts the faults of <see cref="MemberLinks"/> into the application's own remoting. Unlike Akka's adapters it keeps the scheme, so the
/// application's addresses stay <c>akka.tcp://</c>. Only the dialing side knows both ends of a connection, so it applies all faults.
/// </summary>
internal sealed class RemotingAdapter : ITransportAdapterProvider
{
    private const string Name = "remoting-links";
    private const string Section = "akka.remote.dot-netty.tcp";

    /// <exception cref="ConfigurationException">The application has no remoting.</exception>
    public static void AddTo(AkkaConfigurationBuilder akka)
    {
        var config = akka.Configuration.GetOrElse(Config.Empty);
        if (!config.HasPath(Section))
        {
            throw new ConfigurationException(
                $"{nameof(EtcdClusterOptions.IncludeRemoting)} is set, but the application does not configure {Section}; call WithRemoting");
        }

        var adapters = config.GetStringList($"{Section}.applied-adapters", []).Append(Name);
        akka.AddHocon(
            $"""
            {Section}.applied-adapters = [{string.Join(", ", adapters)}]
            akka.remote.adapters.{Name} = "{typeof(RemotingAdapter).FullName},{typeof(RemotingAdapter).Assembly.GetName().Name}"
            """,
            HoconAddMode.Prepend);
    }

    public Transport Create(Transport wrappedTransport, ExtendedActorSystem system)
    {
        var setup = system.Settings.Setup.Get<MemberLinksSetup>().Value;

        // Others may dial a fixed port before Listen has returned.
        var tcp = system.Settings.Config.GetConfig(Section);
        var host = tcp.GetString("public-hostname") is { Length: > 0 } published ? published : tcp.GetString("hostname");
        setup.Links.Listeners[(host, tcp.GetInt("port"))] = setup.Self;
        return new FaultyTransport(wrappedTransport, setup.Links, setup.Self);
    }

    private sealed class FaultyTransport(Transport transport, MemberLinks links, MemberId self) : Transport
    {
        public override string SchemeIdentifier => transport.SchemeIdentifier;

        public override long MaximumPayloadBytes => transport.MaximumPayloadBytes;

        public override bool IsResponsibleFor(Address remote) => transport.IsResponsibleFor(remote);

        public override Task<bool> ManagementCommand(object message) => transport.ManagementCommand(message);

        public override Task<bool> Shutdown() => transport.Shutdown();

        public override async Task<(Address, TaskCompletionSource<IAssociationEventListener>)> Listen()
        {
            var (address, listener) = await transport.Listen().ConfigureAwait(false);
            links.Listeners[(address.Host, address.Port)] = self;
            return (address, listener);
        }

        public override async Task<AssociationHandle> Associate(Address remoteAddress)
        {
            if (!links.Listeners.TryGetValue((remoteAddress.Host, remoteAddress.Port), out var other))
            {
                return await transport.Associate(remoteAddress).ConfigureAwait(false);
            }

            if (!links.CanConnect(self, other))
            {
                throw new InvalidAssociationException($"the test has cut the link to {remoteAddress}");
            }

            var connection = await transport.Associate(remoteAddress).ConfigureAwait(false);
            return new LinkHandle(connection, connection.LocalAddress, connection.RemoteAddress, links, self, other, isOnlyHandle: true);
        }
    }
}
