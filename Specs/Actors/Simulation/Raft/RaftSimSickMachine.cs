using ActorEtcd.Raft;

namespace ActorEtcd.Specs.Actors.Simulation.Raft;

/// <summary>A fault of one machine. Those of its network also affect its clients and its calls to an arbiter.</summary>
public enum MachineFault
{
    Kill,
    PowerLoss,
    Pause,
    Unplugged,
    Deaf,
    Mute,
    Lossy,
    LossyInbound,
    LossyOutbound,
    HungDisk,
    SlowDisk,

    /// <summary>In this and the following faults, the machine reaches everything but its peers.</summary>
    NoPeers,
    NoPeersAndHungDisk,
    NoPeersAndFullDisk,
}

/// <summary>
/// Measures the longest time without a completed write while one machine is sick. The seed decides whether that is the
/// leader, and whether its fault lasts or comes and goes. The links hold and repeat packets, as TCP does.
/// </summary>
internal sealed class RaftSimSickMachine
{
    private static readonly TimeSpan WriteInterval = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan Retransmission = TimeSpan.FromMilliseconds(200);
    private static readonly TimeSpan Length = TimeSpan.FromSeconds(12);

    private readonly List<(TimeSpan From, TimeSpan To)> _spells = [];
    private readonly MachineFault _fault;
    private readonly int _sick;
    private readonly double _severity;

    public RaftSimSickMachine(int members, MachineFault fault, int seed)
    {
        World = new RaftSimWorld(new RaftSimSettings
        {
            Seed = seed,
            Members = members,
            HasArbiter = members == 2,
            HasProbes = true,
            DelayMax = TimeSpan.FromMilliseconds(5),
            CheckpointEvery = 1000,
        });
        var random = new Random(seed);
        World.StartAll();
        World.RunFor(TimeSpan.FromSeconds(9 + random.NextDouble()));
        World.Check(World.Pair?.IsProtected != false, "the pair is not protected");
        var (leads, lasts) = (seed % 4 != 0, seed % 3 == 0);
        _sick = World.Members.Index().First(each => each.Item.State!.Role == RaftRole.Leader == leads).Index;
        (_fault, _severity) = (fault, 0.2 + (0.8 * random.NextDouble()));
        for (var from = World.Now; from < World.Now + Length; from = _spells[^1].To + Draw())
        {
            var length = lasts ? Length : Draw();
            _spells.Add((from, from + length));
            World.After(from - World.Now, () => Begin(length));
        }

        World.Hold = (from, to) => from == _sick || to == _sick ? Hold(to == _sick, isOfPeer: true) : TimeSpan.Zero;
        World.Pair?.Arbiter.Hold = (id, isInbound) => id == Sick.Id ? Hold(isInbound, isOfPeer: false) : TimeSpan.Zero;

        // From 0.2 to 6 s, and most often near the timeouts.
        TimeSpan Draw() => TimeSpan.FromSeconds(0.2 * Math.Pow(30, random.NextDouble()));
    }

    public RaftSimWorld World { get; }

    /// <summary>Whether the sick member has claimed the record.</summary>
    public bool HasClaimed { get; private set; }

    public bool IsIntermittent => _spells.Count > 1;

    public bool LosesPackets => _fault is MachineFault.Lossy or MachineFault.LossyInbound or MachineFault.LossyOutbound;

    private RaftSimMember Sick => World.Members[_sick];

    /// <returns>In seconds.</returns>
    public double MeasureOutage()
    {
        var waiting = new List<(RaftSimMember Member, long Payload)>();
        var committed = new List<(RaftSimMember Member, long Index)>();
        var (servedAt, longest, written) = (World.Now, 0.0, 0L);
        var epoch = Sick.Group.Epoch;
        for (var end = World.Now + Length; World.Now < end;)
        {
            foreach (var (number, member) in World.Members.Index().Where(each => TakesWrites(each.Item)))
            {
                var payload = ++written;
                waiting.Add((member, payload));
                World.After(TimeSpan.Zero, number, () => member.Propose(payload));
            }

            World.RunFor(WriteInterval);
            foreach (var write in waiting.FindAll(write => World.Invariants.IsApplied(write.Payload)))
            {
                waiting.Remove(write);
                committed.Add((write.Member, World.Invariants.CommitMax));
            }

            var completed = committed.RemoveAll(each => each.Member.Applied >= each.Index && TakesWrites(each.Member));
            longest = Math.Max(longest, (World.Now - servedAt).TotalSeconds);
            servedAt = completed > 0 ? World.Now : servedAt;
            HasClaimed |= World.Pair?.Arbiter.HolderOf(epoch) == Sick.Id;
        }

        return longest;
    }

    private bool TakesWrites(RaftSimMember member) => member != Sick || _fault == MachineFault.NoPeers
        || (_fault != MachineFault.NoPeersAndFullDisk && !IsSickAt(World.Now));

    private bool IsSickAt(TimeSpan time) => _spells.Exists(spell => spell.From <= time && time < spell.To);

    private TimeSpan Hold(bool isInbound, bool isOfPeer)
    {
        var lossRate = (_fault, isInbound) switch
        {
            (MachineFault.Unplugged, _) or (MachineFault.Deaf, true) or (MachineFault.Mute, false) => 1,
            (MachineFault.Lossy, _) or (MachineFault.LossyInbound, true) or (MachineFault.LossyOutbound, false) =>
                0.7 * _severity,
            _ => isOfPeer && _fault >= MachineFault.NoPeers ? 1 : 0,
        };
        var held = TimeSpan.Zero;
        while (IsSickAt(World.Now + held) && World.Random.NextDouble() < lossRate)
        {
            held += held + Retransmission;
        }

        return held;
    }

    private void Begin(TimeSpan length)
    {
        World.Trace($"{_fault} at {Sick.Id} for {length}");
        Sick.Disk.IsHung = _fault is MachineFault.HungDisk or MachineFault.NoPeersAndHungDisk;
        Sick.Disk.Slowness = TimeSpan.FromSeconds(_fault == MachineFault.SlowDisk ? 2 * _severity : 0);
        if (_fault == MachineFault.Pause)
        {
            World.Pause(_sick, length);
        }
        else if (_fault == MachineFault.NoPeersAndFullDisk)
        {
            Sick.Step(static (s, _) => s.Health.IsDiskFull = true);
        }
        else if (_fault is MachineFault.Kill or MachineFault.PowerLoss)
        {
            Sick.Crash();
        }

        foreach (var (number, peer) in World.Members.Index().Where(_ => _fault == MachineFault.Kill))
        {
            World.Send(_sick, number, () => peer.Step((s, fx) => RaftCore.PeerDown(s, Sick.Id, fx)));
        }

        World.After(length, () =>
        {
            (Sick.Disk.IsHung, Sick.Disk.Slowness) = (false, TimeSpan.Zero);
            World.StartAll();
        });
    }
}
