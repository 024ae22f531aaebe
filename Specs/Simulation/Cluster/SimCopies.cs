using ActorEtcd.Members;

namespace ActorEtcd.Specs.Simulation.Cluster;

/// <summary>
/// Runs members at other addresses than their registered ones, and decides like the peer transport which process a peer takes for
/// such a member. No member can dial those addresses.
/// </summary>
internal sealed class SimCopies(SimWorld world)
{
    private static readonly TimeSpan LookEvery = TimeSpan.FromMilliseconds(300);

    private readonly Dictionary<(SimMember Peer, int RunNumber, MemberId Id), SimMember> _holders = [];
    private SimMember? _moved;
    private bool _isBeside;
    private bool _isFirewalled;
    private int _made;

    /// <summary>A second process of a member, started from a copy of its disk. No client uses it.</summary>
    public SimMember? Clone { get; private set; }

    /// <summary>The member that stays down while its clone works in its place.</summary>
    public SimMember? Away { get; private set; }

    /// <summary>A restore drill: the copy runs beside the member for a while.</summary>
    public void RunBeside(SimMember member)
    {
        world.Count(SimFault.Cloned);
        (_isBeside, _isFirewalled) = (true, world.Random.Next(2) == 0);
        StartClone(member);
        DismissAfter(TimeSpan.FromSeconds(world.Random.Next(2, 8)));
    }

    /// <summary>The stopped member is moved by copying its disk. Once the peers know the copy, an operator starts the original again.</summary>
    public void RunInstead(SimMember member)
    {
        world.Count(SimFault.MovedAndRestarted);
        (_isBeside, _isFirewalled, Away) = (false, false, member);
        StartClone(member);
        world.After(TimeSpan.FromMilliseconds(world.Random.Next(500, 4000)), BringBack);
    }

    /// <summary>The member restarts at a new address, and its peer URL is updated afterwards. Two such members could not find each other.</summary>
    public void Move(SimMember member)
    {
        if (_moved is not null)
        {
            return;
        }

        world.Trace($"{member.Number + 1} moves");
        world.Count(SimFault.Moved);
        _moved = member;
        member.CrashNow();
        member.PeerUrl = "http://10.0.1.1:2380";
        member.Start();
        world.After(TimeSpan.FromMilliseconds(world.Random.Next(3000)), UpdateUrl);
    }

    /// <summary>The process that gets what the peer sends to the member; null if the peer cannot reach one.</summary>
    public SimMember? Route(SimMember peer, SimMember member) =>
        !IsDisplaced(member) ? member
        : HolderAt(peer, member.Id) is { IsUp: true } holder ? holder
        : IsRegisteredAt(peer, member) ? member
        : null;

    /// <summary>Whether the peer takes the sender for the member that it claims to be.</summary>
    public bool Admits(SimMember peer, SimMember sender)
    {
        SimMember member = sender.Original ?? sender;
        if (!IsDisplaced(member) || !peer.IsUp)
        {
            return sender.Original is null;
        }

        SimMember? holder = HolderAt(peer, member.Id);
        if (holder == sender)
        {
            return true;
        }

        // A copy that reaches a peer which has lost the original is taken for the member; the guarantees page lists that case.
        if (!world.Network.Connects(peer.Number, sender.Number) || (sender == Clone && _isBeside && !Responds(member, peer)))
        {
            return false;
        }

        int? registered = Responds(member, peer) && IsRegisteredAt(peer, member) && !_isFirewalled ? member.Number : null;
        SimMember? other = sender == Clone ? member : holder;
        bool isOtherResponding = other is not null && Responds(other, peer);
        ProcessClaim.Verdict verdict = world.Settings.Bug == SimBug.AnyProcessAdmitted
            ? ProcessClaim.Verdict.Admitted
            : ProcessClaim.Judge(sender.Number, registered, isOtherResponding, hasOtherOutlasted: isOtherResponding && sender == Clone && _isBeside);
        if (verdict == ProcessClaim.Verdict.Admitted)
        {
            _holders[(peer, peer.RunNumber, member.Id)] = sender;
        }
        else if (verdict == ProcessClaim.Verdict.Refused)
        {
            _holders[(peer, peer.RunNumber, member.Id)] = member;
            sender.System!.EventStream.Publish(new MemberIdInUse(peer.Id, "member ID in use"));
        }

        return verdict == ProcessClaim.Verdict.Admitted;
    }

    /// <summary>Whether the connection on which a message was sent is still open.</summary>
    public bool IsConnected(SimMember peer, SimMember sender) =>
        sender.Original is null ? Clone is null || HolderAt(peer, sender.Id) != Clone : HolderAt(peer, sender.Id) == sender;

    /// <summary>The clone has stopped itself, as it must when a peer refuses it.</summary>
    public void Refused(string reason)
    {
        world.Check(reason.Contains("refuses this process", StringComparison.Ordinal), $"the copy of member {Clone!.Id} stops: {reason}");
        world.Count(SimFault.CloneRefused);
        Dismiss();
    }

    private static bool IsRegisteredAt(SimMember peer, SimMember member) => peer.Known.Find(member.Id)?.PeerUrls.Contains(member.PeerUrl) != false;

    private bool IsDisplaced(SimMember member) => member == _moved || member == Clone?.Original;

    private SimMember? HolderAt(SimMember peer, MemberId id) => _holders.GetValueOrDefault((peer, peer.RunNumber, id));

    private bool Responds(SimMember process, SimMember peer) =>
        process.IsUp && process.PausedUntil <= world.Now && world.Network.Connects(peer.Number, process.Number);

    private void StartClone(SimMember member)
    {
        Clone = new SimMember(world, world.Members.Count + _made++, member) { IsInGroup = true };
        world.Trace($"{Clone.Number + 1} is a copy of {member.Number + 1}");
        Clone.Disk.Replace(member.Disk.Files.Copy());
        Clone.Start();
    }

    private void BringBack()
    {
        if (Away is not { } member)
        {
            return;
        }

        if (Clone is { IsUp: false })
        {
            Clone.Start();
        }

        if (!world.Operator.HasSuperseded(Clone!, member))
        {
            world.After(LookEvery, BringBack);
            return;
        }

        Away = null;
        world.Operator.Outdated(member);
        member.Start();
        DismissAfter(TimeSpan.FromSeconds(5));
    }

    private void DismissAfter(TimeSpan delay)
    {
        SimMember? clone = Clone;
        world.After(delay, () =>
        {
            if (Clone == clone)
            {
                Dismiss();
            }
        });
    }

    private void Dismiss()
    {
        SimMember clone = Clone!;
        if (!_isBeside)
        {
            world.Invariants.Lost(clone);
        }

        (Clone, _isFirewalled) = (null, false);
        clone.Leave();
        clone.Forget();
    }

    private void UpdateUrl()
    {
        SimMember moved = _moved!;
        if (world.Changes.Table.IsRemoved(moved.Id) || world.Members.Any(peer => peer.Known.Find(moved.Id)?.PeerUrls.Contains(moved.PeerUrl) == true))
        {
            return;
        }

        if (world.Load.AnyMember() is { } asked)
        {
            _ = world.Load.Call(asked, node => node.MemberUpdateAsync(moved.Id, [moved.PeerUrl]));
        }

        world.After(SimMember.ElectionTimeout, UpdateUrl);
    }
}
