using System.Collections.Concurrent;
using ActorEtcd.Host.Client.Retry;
using ActorEtcd.Members;
using ActorEtcd.Persistence.Serialization;
using Akka.Actor;
using Akka.Configuration;
using Akka.Event;
using Akka.Remote.Transport;

namespace ActorEtcd.Host.Member.Transport;

/// <summary>
/// The Akka.Remote transport between members. An address is a member id, such as <c>akka.etcd://etcd@98313dff83b8192d:1</c>, which
/// <see cref="PeerBook"/> resolves for each connection, so a member can move. A <see cref="PeerSession"/> manages each peer's
/// connections, below associations that outlive them.
/// </summary>
internal abstract class PeerTransportBase : Akka.Remote.Transport.Transport
{
    private readonly PeerContext _context;
    private readonly PeerListener _listener;
    private readonly ConcurrentDictionary<MemberId, PeerSession> _sessions = new();
    private volatile bool _isStopping;

    protected PeerTransportBase(ActorSystem system, Akka.Configuration.Config config, PeerTransportSetup setup)
    {
        System = system;
        Config = config;
        var settings = PeerTransportSettings.From(config);
        SchemeIdentifier = MemberAddresses.Scheme;
        MaximumPayloadBytes = settings.FrameBytesMax;
        _context = new PeerContext((ExtendedActorSystem)system, setup, settings, Logging.GetLogger(system, "peers"));
        _listener = new PeerListener(setup, settings, _context.Log, new LogBackoff(TimeProvider.System), Accept)
        {
            OnRejected = () => PeerTraffic.Get(system).OnRejected?.Invoke(),
        };
    }

    public override bool IsResponsibleFor(Address remote) => true;

    /// <returns>Fails with a <see cref="System.Net.Sockets.SocketException"/> when an address cannot be listened on.</returns>
    public override Task<(Address, TaskCompletionSource<IAssociationEventListener>)> Listen()
    {
        try
        {
            _listener.Start();
            return Task.FromResult((PeerContext.AddressOf(_context.Setup.Self), _context.Listener));
        }
        catch (Exception refusal)
        {
            // Remoting awaits this task. A synchronous exception would leave the actor system half started.
            return Task.FromException<(Address, TaskCompletionSource<IAssociationEventListener>)>(refusal);
        }
    }

    public override Task<AssociationHandle> Associate(Address remoteAddress) => MemberAddresses.MemberAt(remoteAddress) is { } member
        ? Task.FromResult<AssociationHandle>(SessionOf(member).Associations.OpenOutbound())
        : Task.FromException<AssociationHandle>(new InvalidAssociationException($"{remoteAddress} is not a member's address"));

    public override Task<bool> Shutdown()
    {
        _isStopping = true;
        _listener.Stop();
        foreach (var session in _sessions.Values)
        {
            session.Stop();
            session.Associations.EndAll();
        }

        return Task.FromResult(true);
    }

    // Runs on the connection's thread.
    private void Accept(IncomingHandshake incoming)
    {
        var request = incoming.Request;
        if (!request.IsQuery && SessionOf(request.From).Admit(request.Process) is { } refusal)
        {
            incoming.Respond(HandshakeResponse.Refused(refusal));
            return;
        }

        // The level may have risen since the listener checked the request. The session closes a connection that is below it.
        var own = HandshakeLevels.Of(_context.Setup.Peers.Levels);
        var agreed = request.Levels with { InUse = Math.Min(own.InUse, request.Levels.Supported) };
        incoming.Respond(HandshakeResponse.TakenBy(_context.Dialer.Process, own));
        if (request.IsQuery)
        {
            incoming.Link.Dispose();
            return;
        }

        SessionOf(request.From).Serve(incoming.Link with { Levels = agreed, Process = request.Process }, isOutgoing: false);
    }

    private PeerSession SessionOf(MemberId member)
    {
        var session = _sessions.GetOrAdd(member, static (id, context) => new PeerSession(id, context), _context);
        if (_isStopping)
        {
            session.Stop();
        }

        return session;
    }
}
