using ActorEtcd.Log;
using ActorEtcd.Raft.Arbiter;
using ActorEtcd.Specs.Support.Simulation;

namespace ActorEtcd.Specs.Simulation.Cluster;

/// <summary>Gives the members an arbiter, injects its faults, and checks what a pair promises.</summary>
internal sealed class SimPair
{
    private static readonly TimeSpan ProtectedWithin = TimeSpan.FromSeconds(30);

    private readonly SimWorld _world;
    private readonly PairSafety _safety;

    public SimPair(SimWorld world)
    {
        _world = world;
        Arbiter = new SimArbiter(world.Random, world.After, world.Check) { Written = Written };
        _safety = new PairSafety(Arbiter, world.Check);
    }

    public SimArbiter Arbiter { get; }

    /// <summary>Either voter could claim the record, and both say so.</summary>
    public bool IsProtected => Voters.All(member =>
        member.Node?.Pair.Current.Protection == Protection.Protected && CanClaim(member));

    private IEnumerable<SimMember> Voters =>
        _world.Members.Where(member => _world.Changes.Table.Find(member.Id) is { IsLearner: false });

    public IArbiter ArbiterOf(SimMember member) => new Link(Arbiter, member, member.RunNumber);

    /// <summary>Any other loss may stop the pair for good, which only the Raft simulator allows.</summary>
    public bool MayLoseData(SimMember member) => _world.Settings.Spares == 0
        && Voters.Any(peer => peer != member && peer.Raft is { Pair.IsHolder: true } && CanClaim(peer));

    public void Interfere(SimMember member)
    {
        switch (_world.Random.Next(12))
        {
            case 0 when _world.Members.All(IsIntact):
                _world.Trace($"the arbiter loses its records");
                _world.Count(SimFault.RecordLost);
                Arbiter.LoseRecords();
                break;
            case 1:
                _world.Trace($"{member.Number + 1} is cut off from the arbiter");
                _world.Count(SimFault.ArbiterCutOff);
                Arbiter.CutOff.Add(member.Id);
                break;
            case 2:
                Arbiter.FaultRate = 0.4;
                break;
            case < 8:
                Heal();
                break;
            default:
                break;
        }
    }

    public void Heal()
    {
        Arbiter.FaultRate = 0;
        Arbiter.CutOff.Clear();
    }

    public bool HolderHas(RaftConfiguration group, LogEntry entry) => _world.Members.Any(member =>
        member.Id == Arbiter.HolderOf(group.Epoch) && member.Disk.Holds(entry.Index, entry.Term));

    /// <summary>Call it when an entry is committed or a record changes.</summary>
    public void Check()
    {
        _safety.CheckOneIsAlone(_world.Members.Select(static member => member.Raft));
        foreach (SimMember member in _world.Members)
        {
            if (member.IsUp && IsIntact(member) && !_world.Invariants.HasAllCommitted(member))
            {
                _safety.CheckIsBarred(member.Id, member.Disk.Durable);
            }
        }
    }

    public void ProveProtection()
    {
        bool isDone = _world.Changes.Voters != 2 || _world.RunUntil(_world.Now + ProtectedWithin, () => IsProtected);
        _world.Check(isDone || _world.IsOver, "the pair is not protected after healing");
    }

    private static bool IsIntact(SimMember member) =>
        member is { HasLostLog: false, Disk: { IsRotten: false, IsSuspect: false } };

    private bool CanClaim(SimMember member) => _safety.Admits(member.Id, member.Disk.Durable.ToRecovered());

    private void Written(ulong name, ArbiterRecord record)
    {
        _world.Trace($"record {name:x} has epoch {record.Epoch} and holder {record.Holder}");
        if (!record.Holder.IsNone)
        {
            _world.Count(SimFault.RecordClaimed);
        }

        Check();
    }

    private sealed class Link(SimArbiter arbiter, SimMember member, int runNumber) : IArbiter
    {
        public void Begin(ArbiterCall call, Action<ArbiterResponse> respond) => arbiter.Send(
            member.Id,
            call,
            () => arbiter.Execute(store: 0, call),
            response => member.Ready(runNumber, () => respond(response)));
    }
}
