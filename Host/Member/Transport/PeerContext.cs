using ActorEtcd.Host.Client.Retry;
using ActorEtcd.Members;
using Akka.Actor;
using Akka.Event;
using Akka.Remote.Transport;

namespace ActorEtcd.Host.Member.Transport;

/// <summary>What the sessions and connections of one transport share.</summary>
internal sealed class PeerContext(ExtendedActorSystem system, PeerTransportSetup setup, PeerTransportSettings settings, ILoggingAdapter log)
{
    public ExtendedActorSystem System => system;

    public PeerTransportSetup Setup => setup;

    public PeerTransportSettings Settings => settings;

    public ILoggingAdapter Log => log;

    public PeerLinkLog Links { get; } = new(log, new LogBackoff(TimeProvider.System), setup.OnOtherCluster);

    public PeerDialer Dialer { get; } = new(setup, settings);

    /// <summary>Akka.Remote's listener for inbound associations.</summary>
    public TaskCompletionSource<IAssociationEventListener> Listener { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public static Address AddressOf(MemberId member) => new(MemberAddresses.Scheme, MemberAddresses.SystemName, member.ToString(), MemberAddresses.Port);

    /// <summary>The address as Akka's protocol layer sees it, with the prefixes of any transport adapters.</summary>
    public Address WithAdapters(Address address)
        => address.WithProtocol(MemberAddresses.In(system).Of(setup.Self).Protocol["akka.".Length..]);

    public void Announce(PeerAssociation inbound) => Listener.Task.ContinueWith(
        listener => listener.Result.Notify(new InboundAssociation(inbound)),
        CancellationToken.None,
        TaskContinuationOptions.ExecuteSynchronously,
        TaskScheduler.Default);
}
