using ActorEtcd.Members;
using Akka.Actor;
using Akka.Remote.Transport;

namespace ActorEtcd.TestKit;

/// <summary>Puts the faults of <see cref="MemberLinks"/> between Akka.Remote and the members' transport. Akka.Remote makes it by its name.</summary>
internal sealed class LinkAdapter : ITransportAdapterProvider
{
    public const string Name = "links";

    public Transport Create(Transport wrappedTransport, ExtendedActorSystem system)
        => new FaultyTransport(wrappedTransport, system.Settings.Setup.Get<MemberLinksSetup>().Value);

    private sealed class FaultyTransport(Transport transport, MemberLinksSetup setup) : AbstractTransportAdapter(transport)
    {
        protected override SchemeAugmenter SchemeAugmenter { get; } = new(Name);

        protected override Task<IAssociationEventListener> InterceptListen(Address listenAddress, Task<IAssociationEventListener> listenerTask)
            => Task.FromResult<IAssociationEventListener>(new Callers(listenerTask, this));

        protected override void InterceptAssociate(Address remoteAddress, TaskCompletionSource<AssociationHandle> statusPromise)
            => _ = CallAsync(remoteAddress, statusPromise);

        private static MemberId MemberAt(Address address)
            => MemberAddresses.MemberAt(address) ?? throw new InvalidAssociationException($"{address} is not a member's address");

        private async Task CallAsync(Address remote, TaskCompletionSource<AssociationHandle> result)
        {
            try
            {
                var other = MemberAt(remote);
                if (!setup.Links.CanConnect(setup.Self, other))
                {
                    throw new InvalidAssociationException($"the test has cut the link between {setup.Self} and {other}");
                }

                result.SetResult(Open(await WrappedTransport.Associate(remote).ConfigureAwait(false)));
            }
            catch (Exception failure)
            {
                result.SetException(failure);
            }
        }

        private LinkHandle Open(AssociationHandle connection) => new(
            connection,
            SchemeAugmenter.AugmentScheme(connection.LocalAddress),
            SchemeAugmenter.AugmentScheme(connection.RemoteAddress),
            setup.Links,
            setup.Self,
            MemberAt(connection.RemoteAddress),
            isOnlyHandle: false);

        private sealed class Callers(Task<IAssociationEventListener> listener, FaultyTransport owner) : IAssociationEventListener
        {
            public void Notify(IAssociationEvent associationEvent)
            {
                var told = associationEvent is InboundAssociation inbound ? new InboundAssociation(owner.Open(inbound.Association)) : associationEvent;
                listener.ContinueWith(
                    done => done.Result.Notify(told), CancellationToken.None, TaskContinuationOptions.ExecuteSynchronously, TaskScheduler.Default);
            }
        }
    }
}
