using System.Text;
using ActorEtcd.Members;
using ActorEtcd.Persistence.Serialization;
using ActorEtcd.Raft;
using Akka.Actor;
using Akka.Serialization;

namespace ActorEtcd.Specs.Simulation.Cluster;

/// <summary>
/// The links between members. Each has a direction, loses, delays, repeats and reorders what it carries, and may be cut
/// or have a bandwidth.
/// Messages pass through the serializers of the product.
/// </summary>
internal sealed class SimNetwork(SimWorld world)
{
    /// <summary>As in the transport, a send queue is bounded, and heartbeats and votes overtake it.</summary>
    private static readonly TimeSpan QueueMax = TimeSpan.FromSeconds(15);

    private readonly Dictionary<SimMember, long> _sentTo = [];
    private readonly Dictionary<(int From, int To), TimeSpan> _busyUntil = [];
    private readonly Dictionary<SimMember, int> _bytesPerSecond = [];
    private readonly HashSet<(int From, int To)> _cut = [];
    private readonly Dictionary<(int From, int To), (TimeSpan LastArrival, int Connection)> _links = [];
    private readonly Dictionary<int, TimeSpan> _unreachableUntil = [];

    public void Cut(int from, int to) => _cut.Add((from, to));

    /// <summary>Gives each link to and from the member a bandwidth.</summary>
    public void Limit(SimMember member, int bytesPerSecond) => _bytesPerSecond[member] = bytesPerSecond;

    /// <summary>Includes what was lost or dropped on the way.</summary>
    public long BytesSentTo(SimMember member) => _sentTo.GetValueOrDefault(member);

    public void Isolate(SimMember member)
    {
        foreach (SimMember other in world.Members)
        {
            Cut(member.Number, other.Number);
            Cut(other.Number, member.Number);
        }
    }

    public bool Connects(int one, int other) => Carries(one, other) && Carries(other, one);

    public void Heal()
    {
        _cut.Clear();
        _unreachableUntil.Clear();
    }

    /// <summary>
    /// The member has asked its peers and started. Peers that back off between dials reach it only later.
    /// </summary>
    public void Started(SimMember member)
    {
        double rate = world.Settings.LateConnectionRate;
        if (rate > 0 && !world.IsHealed && world.Random.NextDouble() < rate)
        {
            world.Count(SimFault.ConnectionsDelayed);
            _unreachableUntil[member.Number] = world.Now + (2 * SimMember.ElectionTimeout * world.Random.NextDouble());
        }
    }

    /// <summary>What is under way on the old connection is lost or comes late, behind what the new one carries.</summary>
    public void Reconnect(int from, int to)
    {
        world.Count(SimFault.Reconnect);
        _links[(from, to)] = (TimeSpan.Zero, _links.GetValueOrDefault((from, to)).Connection + 1);
    }

    /// <summary>The peers lose their connections to the member, and the transport reports several failed dials to each.</summary>
    public void ResetConnections(SimMember member)
    {
        world.Count(SimFault.ConnectionsReset);
        foreach (SimMember peer in world.Members.Where(peer => peer != member))
        {
            TimeSpan noticed = world.Settings.DelayMax * world.Random.NextDouble();
            foreach (int backoff in (int[])[0, 5, 15, 35, 75])
            {
                world.After(noticed + TimeSpan.FromMilliseconds(backoff), () => peer.Tell("raft", new PeerDown(member.Id)));
            }
        }
    }

    public void Send(SimMember from, ActorPath path, object message, IActorRef? sender)
    {
        SimMember? to = world.Members.FirstOrDefault(member => member.Address == path.Address) is { } addressee ? world.Copies.Route(from, addressee) : null;
        if (to is null || !world.Copies.Admits(to, from))
        {
            return;
        }

        if (message is PeerMessage peerMessage && !from.IsFork)
        {
            world.Invariants.Sent(from, peerMessage);
        }

        SimLetter letter = Encode(from, to, path, message, sender);
        world.Mix(Crc32C.Compute(letter.Bytes));
        _sentTo[to] = BytesSentTo(to) + letter.Bytes.Length;
        bool isUrgent = IsUrgent(letter);
        bool isQueueFull = !isUrgent && _busyUntil.GetValueOrDefault((from.Number, to.Number)) - world.Now > QueueMax;
        if (isQueueFull || !Carries(from.Number, to.Number)
            || (!world.IsHealed && world.Random.NextDouble() < world.Settings.LossRate))
        {
            world.Count(SimFault.MessageLost);
            return;
        }

        bool repeats = !world.IsHealed && world.Random.NextDouble() < world.Settings.DuplicateRate;
        Deliver(letter, isUrgent);
        if (repeats)
        {
            world.Count(SimFault.MessageDuplicated);
            Deliver(letter, isUrgent);
        }
    }

    private bool Carries(int from, int to) =>
        !_cut.Contains((from, to)) && _unreachableUntil.GetValueOrDefault(to) <= world.Now;

    private static bool IsUrgent(SimLetter letter) =>
        letter.Serializer == RaftMessageSerializer.Number
            && RaftMessageCodec.IsUrgent(Encoding.UTF8.GetBytes(letter.Manifest));

    /// <summary>When the letter has left the sender, behind those that wait for the same link.</summary>
    private TimeSpan Transmit(SimLetter letter)
    {
        if (!_bytesPerSecond.TryGetValue(letter.To, out int rate)
            && !_bytesPerSecond.TryGetValue(letter.From, out rate))
        {
            return world.Now;
        }

        var link = (letter.From.Number, letter.To.Number);
        TimeSpan start = _busyUntil.GetValueOrDefault(link) is var busy && busy > world.Now ? busy : world.Now;
        return _busyUntil[link] = start + TimeSpan.FromSeconds((double)letter.Bytes.Length / rate);
    }

    private static SimLetter Encode(SimMember from, SimMember to, ActorPath path, object message, IActorRef? sender)
    {
        Serializer serializer = from.System!.Serialization.FindSerializerFor(message);
        string manifest = serializer is SerializerWithStringManifest named ? named.Manifest(message) : string.Empty;
        string? from2 = sender is null || sender.IsNobody() ? null : sender.Path.ToSerializationFormatWithAddress(from.Address);
        return new SimLetter(
            from,
            to,
            path.ToSerializationFormat(),
            from2,
            serializer.Identifier,
            manifest,
            serializer.ToBinary(message),
            from.World.IsTracing ? $"{path.Name} {message}" : string.Empty);
    }

    private void Deliver(SimLetter letter, bool isUrgent)
    {
        var key = (letter.From.Number, letter.To.Number);
        var (lastArrival, connection) = _links.GetValueOrDefault(key);
        TimeSpan delay = (world.Settings.DelayMax * (world.IsHealed ? 0.1 : world.Random.NextDouble()))
            + TimeSpan.FromMilliseconds(0.1);
        TimeSpan departure = Transmit(letter);
        if (isUrgent && departure > world.Now)
        {
            world.Schedule(delay, new SimEvent(letter.To, RunNumber: -1, () => Arrive(letter, connection)));
            return;
        }

        TimeSpan arrival = departure + delay;
        if (delay > TimeSpan.FromMilliseconds(50))
        {
            world.Count(SimFault.MessageDelayed);
        }

        if (arrival < lastArrival)
        {
            if (world.Settings.IsFifo || world.IsHealed)
            {
                arrival = lastArrival;
            }
            else
            {
                world.Count(SimFault.MessageReordered);
            }
        }

        _links[key] = (arrival > lastArrival ? arrival : lastArrival, connection);
        world.Schedule(arrival - world.Now, new SimEvent(letter.To, RunNumber: -1, () => Arrive(letter, connection)));
    }

    private void Arrive(SimLetter letter, int connection)
    {
        if (!world.Copies.IsConnected(letter.To, letter.From)
            || (connection != _links.GetValueOrDefault((letter.From.Number, letter.To.Number)).Connection
                && world.Random.Next(2) == 0))
        {
            world.Count(SimFault.MessageLost);
            return;
        }

        ActorSystem system = letter.To.System!;
        world.Trace($"{letter.From.Number + 1} -> {letter.To.Number + 1} {letter.Text}");
        object message = system.Serialization.Deserialize(letter.Bytes, letter.Serializer, letter.Manifest);
        IActorRefProvider provider = ((ExtendedActorSystem)system).Provider;
        IActorRef? sender = letter.Sender is null ? ActorRefs.NoSender : provider.ResolveActorRef(letter.Sender);
        provider.ResolveActorRef(letter.Path).Tell(message, sender);
    }
}
