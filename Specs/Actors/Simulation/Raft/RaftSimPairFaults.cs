using ActorEtcd.Log;
using ActorEtcd.Raft;
using ActorEtcd.Specs.Support.Simulation;
using Fault = ActorEtcd.Specs.Actors.Simulation.Raft.RaftSimPairFault;

namespace ActorEtcd.Specs.Actors.Simulation.Raft;

/// <summary>Injects the faults of a pair. Each ends by itself, and they overlap.</summary>
internal sealed class RaftSimPairFaults(RaftSimWorld world, RaftSimPair pair)
{
    private static readonly TimeSpan LengthMax = TimeSpan.FromSeconds(16);

    private readonly List<(RaftSimMember Member, RaftSimDisk.Backup Disk)> _copies = [];
    private readonly TimeSpan _latency = pair.Arbiter.Latency;

    // Each run has only some kinds, so that rare combinations are frequent in some runs.
    private readonly Fault[] _kinds = world.Settings.PairFaults?.ToArray()
        ?? [.. Enum.GetValues<Fault>().Where(fault => fault == Fault.Kill || world.Random.Next(3) == 0)];

    private bool _isRandom;

    public List<Fault> Injected { get; } = [];

    public void Interfere()
    {
        _isRandom = true;
        InjectAny(AnyOf(pair.Voters));
    }

    /// <summary>The member has just appended a configuration or claimed the record.</summary>
    public void AtCriticalMoment(RaftSimMember member)
    {
        if (_isRandom && world.Random.Next(3) == 0)
        {
            var delay = TimeSpan.FromMilliseconds(world.Random.Next(AnyOf([1, 30, 1000])));
            world.After(delay, () => InjectAny(AnyOf([member, .. pair.Voters])));
        }
    }

    /// <summary>Lets all faults end, and all delayed calls arrive.</summary>
    public void End()
    {
        (_isRandom, pair.Arbiter.FaultRate) = (false, 0);
        world.RunFor(LengthMax + SimArbiter.DelayMax);
    }

    public void Inject(Fault fault, RaftSimMember member, TimeSpan length)
    {
        if (Begin(fault, member, length) is { } end)
        {
            world.Trace($"{fault} at {member.Id} for {length}");
            Injected.Add(fault);
            world.After(length, end);
        }
    }

    private static int NumberOf(RaftSimMember member) => (int)member.Id.Value - 1;

    private static void Nothing()
    {
    }

    private static void Start(RaftSimMember member)
    {
        if (!member.IsUp)
        {
            member.Start();
        }
    }

    private T AnyOf<T>(T[] items) => items[world.Random.Next(items.Length)];

    private void InjectAny(RaftSimMember member)
    {
        // Nothing more happens in a pair that has to wait, so half of the runs spare a member that the other needs.
        var fault = AnyOf(_kinds);
        var isSpared = fault is Fault.Wipe or Fault.OlderCopy && world.Settings.Seed % 4 < 2
            && !pair.Voters.Except([member]).All(pair.CanClaim);
        if (_isRandom && !isSpared)
        {
            // A copy waits ten seconds for its peer before it tries to claim.
            var scale = fault == Fault.OlderCopy ? 1 : AnyOf([0.05, 0.25, 1]);
            Inject(fault, member, LengthMax * scale * world.Random.NextDouble());
        }
    }

    /// <returns>What ends the fault; null if it is impossible now.</returns>
    private Action? Begin(Fault fault, RaftSimMember member, TimeSpan length)
    {
        switch (fault)
        {
            case Fault.Kill or Fault.PowerLoss:
                Stop(member, isNoticed: fault == Fault.Kill);
                return () => Start(member);
            case Fault.Pause:
                world.Pause(NumberOf(member), length);
                return Nothing;
            case Fault.Unplug:
                return Cut(member, Fault.CutLink) + CutFromArbiter([member.Id]);
            case Fault.CutLink or Fault.CutInbound or Fault.CutOutbound:
                return Cut(member, fault);
            case Fault.HungDisk:
                member.Disk.IsHung = true;
                return () => member.Disk.IsHung = false;
            case Fault.Wipe or Fault.OlderCopy:
                return LoseData(fault, member);
            case Fault.Transfer:
                member.Transfer(MemberId.None);
                return Nothing;
            case Fault.ArbiterCutOff:
                return CutFromArbiter([member.Id]);
            case Fault.ArbiterDown:
                return CutFromArbiter([.. world.Members.Select(static each => each.Id)]);
            case Fault.ArbiterSlow:
                pair.Arbiter.Latency = SimArbiter.DelayMax * world.Random.NextDouble();
                return () => pair.Arbiter.Latency = _latency;
            case Fault.RecordLost:
                pair.Arbiter.LoseRecords();
                return Nothing;
            case Fault.SlowApply:
                member.HoldApply(length);
                return Nothing;
            case Fault.NoSetting or Fault.OtherArbiter:
                Restart(member, fault == Fault.NoSetting ? null : 1);
                return world.Random.Next(4) == 0 ? Nothing : () => Restart(member, store: 0);
            default:
                return Change(fault, member) ? Nothing : null;
        }
    }

    private void Stop(RaftSimMember member, bool isNoticed)
    {
        member.Crash();
        if (!member.HasLostLog)
        {
            _copies.Add((member, member.Disk.Copy()));
        }

        foreach (var peer in world.Members.Where(peer => isNoticed && peer != member))
        {
            world.Send(
                NumberOf(member), NumberOf(peer), () => peer.Step((s, fx) => RaftCore.PeerDown(s, member.Id, fx)));
        }
    }

    private void Restart(RaftSimMember member, int? store)
    {
        Stop(member, isNoticed: true);
        member.Store = store;
        member.Start();
    }

    private Action Cut(RaftSimMember member, Fault fault)
    {
        var (number, all) = (NumberOf(member), Enumerable.Range(0, world.Members.Count).ToArray());
        (int, int)[] links =
        [
            .. all.Select(peer => fault == Fault.CutInbound ? (peer, number) : (number, peer)),
            .. all.Select(peer => fault == Fault.CutOutbound ? (number, peer) : (peer, number)),
        ];
        world.Cuts.UnionWith(links);
        if (world.Random.Next(2) == 0)
        {
            world.DropMessages();
        }

        return () => world.Cuts.ExceptWith(links);
    }

    private Action CutFromArbiter(MemberId[] members)
    {
        pair.Arbiter.CutOff.UnionWith(members);
        return () => pair.Arbiter.CutOff.ExceptWith(members);
    }

    private Action? LoseData(Fault fault, RaftSimMember member)
    {
        var copy = _copies.LastOrDefault(each => each.Member == member && IsOutdated(member, each.Disk)).Disk;
        if (world.Members.Any(static each => each.HasLostLog) || !world.Operator.MayLose(member, member)
            || (fault == Fault.OlderCopy && copy is null))
        {
            return null;
        }

        Stop(member, isNoticed: true);
        member.ReplaceDisk(fault == Fault.Wipe ? null : copy, isFork: false);
        _copies.RemoveAll(each => each.Member == member);
        if (fault == Fault.Wipe && world.Random.Next(2) == 0)
        {
            member.LoseLog();
        }

        var end = fault == Fault.Wipe ? Nothing : Cut(member, Fault.CutLink);
        member.Start();
        return end;
    }

    /// <summary>Copies of the last launch, or of the record's epoch, look like a crash. The manual says so.</summary>
    private bool IsOutdated(RaftSimMember member, RaftSimDisk.Backup copy)
    {
        var epoch = PairSafety.EpochOf(member.Id, copy.Log);
        return RaftSimOperator.IsFromEarlierRun(copy, member) && !RaftSafety.StartsAlone(copy.Log, member.Id)
            && !(pair.Arbiter.Find(epoch.Record)?.Epoch <= epoch.Number);
    }

    private bool Change(Fault fault, RaftSimMember asked)
    {
        var group = asked.Group;
        if (!asked.IsUp || group.Voters.IsEmpty || world.Members.Any(static each => each.HasLostLog))
        {
            return false;
        }

        // Changes lead back to two voters.
        var removes = group.Voters.Length switch
        {
            1 => false,
            2 => fault == Fault.Removal || (fault == Fault.RefusedChange && world.Random.Next(2) == 0),
            _ => true,
        };
        var kind = removes ? ConfigurationChangeKind.RemoveMember
            : fault == Fault.Learner && group.Learners.IsEmpty ? ConfigurationChangeKind.AddLearner
            : ConfigurationChangeKind.AddVoter;
        var subject = removes ? AnyOf([.. group.Members])
            : group.Learners is [var learner, ..] ? learner
            : world.Members.FirstOrDefault(static each => !each.WasAsked)?.Id;
        if (subject is not { } id)
        {
            return false;
        }

        world.Members[(int)id.Value - 1].WasAsked |= fault != Fault.RefusedChange;
        world.Trace($"ask {asked.Id} for {kind} {id}");
        var context = fault == Fault.RefusedChange ? RaftSafety.Refused : Bytes.Empty;
        asked.Reconfigure(new ConfigurationChange(kind, id, context)
        {
            CheckedVoters = ConfigurationChange.Fingerprint(group.Voters),
        });
        return true;
    }
}
