using System.Collections.Immutable;
using ActorEtcd.Host.Member.Lifecycle;
using ActorEtcd.Host.Member.Transport;
using ActorEtcd.Persistence.DataDir;
using ActorEtcd.Raft.Recovery;

namespace ActorEtcd.Specs.Simulation.Cluster;

/// <summary>Runs the product's member lifecycle on a simulated disk, with the responses of the peers that are reachable.</summary>
internal sealed class SimStartup(SimWorld world, SimMember member)
{
    public const string Token = "simulation";

    private TimeSpan? _advisesMoveSince;

    /// <summary>Corruption that the node found while opening its store; the next start acts on it.</summary>
    public string? Corruption { get; set; }

    /// <summary>Those of the latest start.</summary>
    public StartupSettings? Flags { get; private set; }

    /// <summary>What the peers responded at the latest start.</summary>
    public PeerMemberList[] Responses { get; private set; } = [];

    /// <summary>Whether a peer was dialing the member at the latest start, which was not forced.</summary>
    public bool WasDialed { get; private set; }

    /// <returns>Null if the member refused to start or lost power meanwhile.</returns>
    public (MemberStart Start, IncarnationFile Incarnations)? Run()
    {
        SimDisk disk = member.Disk;
        StartupSettings settings = Flags = Settings();
        try
        {
            // Any write fails until the decision is made, which proves that a refusal changes no data.
            disk.Files.EndAfter(0);
            var data = DataDirectory.Lock(disk.Files, settings.DataDirectory);
            StartDecision decision = Decide(settings, data);
            if (decision is StartDecision.Refuse refuse)
            {
                disk.Files.EndAfter(refuse.IsOutdated ? int.MaxValue : 0);
                CarryOut(refuse, data, settings);
                data.Dispose();
                Refused(refuse, settings);
                return null;
            }

            _advisesMoveSince = null;
            world.Trace($"{member.Number + 1} decides {decision.GetType().Name}");
            if (decision is not StartDecision.Restart)
            {
                member.BeginEmpty(isRecovery: decision is StartDecision.Recover);
            }

            disk.Files.EndAfter(!world.IsHealed && world.Random.Next(8) == 0 ? world.Random.Next(40) : int.MaxValue);
            MemberStart start = StartActions.Apply(data, settings, decision);
            StartActions.Confirm(data, settings);
            if (decision is not StartDecision.Restart)
            {
                Corruption = null;
                disk.Emptied();
            }

            var incarnations = IncarnationFile.BeginLaunch(data, (uint)world.Random.Next());
            disk.Files.EndAfter(int.MaxValue);
            return (start, incarnations);
        }
        catch (SimPowerLostException)
        {
            world.Count(SimFault.CrashAtStart);
            disk.Crash();
            return null;
        }
    }

    private StartDecision Decide(StartupSettings settings, DataDirectory data)
    {
        try
        {
            DirectoryState state = DirectoryInspector.Inspect(data);
            if (Corruption is { } fault
                && state.Condition is DirectoryCondition.Intact or DirectoryCondition.Repairable)
            {
                state = state with { Condition = DirectoryCondition.Corrupt, Fault = fault };
            }

            world.Check(
                member.HasLostLog || member.Disk.IsRotten || member.Disk.IsSuspect
                || state.Condition is DirectoryCondition.Empty or DirectoryCondition.Remnants or DirectoryCondition.Intact,
                $"member {member.Number + 1} rejects a directory that only crashes have touched: {state.Fault}");
            Responses = [.. AskPeers()];
            state = world.Settings.Bug == SimBug.ResponsesIgnored ? state with { SoleVoter = null } : state;
            var evidence = new StartEvidence(OwnData: member.Disk.FormerPath);
            return Listen(settings, state, StartDecider.Decide(settings, state, Responses, evidence: evidence));
        }
        catch (SimPowerLostException)
        {
            world.Fail($"member {member.Number + 1} writes while it inspects its directory");
            throw;
        }
    }

    private StartDecision Listen(StartupSettings settings, DirectoryState state, StartDecision decision)
    {
        SimMember? caller = ReachablePeers()
            .FirstOrDefault(peer => peer.Known.Members.Values.Any(listed => listed.PeerUrls.Contains(member.PeerUrl)));
        WasDialed = caller is not null && !settings.ForceNewCluster;
        if (caller is null || world.Settings.Bug == SimBug.CallersIgnored
            || !FirstHistoryCheck.AwaitsCallers(settings, state, decision))
        {
            return decision;
        }

        world.Check(
            member == world.Operator.Victim || member.HasLostLog || world.Force.IsLeftBehind(member),
            $"member {member.Number + 1} has lost nothing, but is refused because {caller.Number + 1} dials it");
        world.Count(SimFault.FounderDialed);
        return StartDecider.Decide(
            settings, state, Responses, evidence: new(Caller: new(world.Initial.ClusterId, caller.Id, Address: null)));
    }

    private void CarryOut(StartDecision.Refuse refuse, DataDirectory data, StartupSettings settings)
    {
        try
        {
            StartActions.Apply(data, settings, refuse);
            world.Fail($"member {member.Number + 1} starts although it was refused");
        }
        catch (StartRefusedException)
        {
            // As in the server, which then exits.
        }
    }

    private void Refused(StartDecision.Refuse refuse, StartupSettings settings)
    {
        world.Trace($"{member.Number + 1} refuses to start: {refuse.Reason}");
        world.Count(SimFault.StartRefused);

        if (refuse is { IsOutdated: true, Reason: not HistoryConflict.ForkedReason }
            && world.Operator.OverlooksRefusal(member))
        {
            return;
        }

        if (refuse.Reason.Contains(FormerVoterCheck.Finding, StringComparison.Ordinal))
        {
            // As advised. The simulated operator never puts back copies of all members.
            world.Changes.StopRemoved();
        }

        // A real start prints its advice only after it has waited for a quorum.
        bool advisesMove = refuse.Reason.Contains(Refusals.MoveDataAway(settings), StringComparison.Ordinal);
        _advisesMoveSince = advisesMove ? _advisesMoveSince ?? world.Now : null;
        world.Operator.Refused(member, refuse.AwaitsQuorum, world.Now - _advisesMoveSince >= settings.QuorumTimeout);
    }

    // A forced member has no contact with the members that it has left behind.
    private IEnumerable<SimMember> ReachablePeers() => world.Members
        .Where(peer => !world.Force.IsLeftBehind(peer) || world.Force.IsLeftBehind(member))
        .Where(peer => peer.Id != member.Id && peer.IsUp && peer.PausedUntil <= world.Now && world.Network.Connects(member.Number, peer.Number));

    // The first member of a grown cluster has no peer in its flags.
    private IEnumerable<PeerMemberList> AskPeers() => ReachablePeers()
        .Where(_ => member.IsJoining || world.Settings.Members > 1 || world.Force.HasFlag(member))
        .Select(peer => new PeerMemberList(world.Initial.ClusterId, [.. peer.Known.Members.Values], "3.7.0")
        {
            Url = peer.PeerUrl,
            Removed = peer.Known.Removed,
            HasLeader = peer is { Node.Status.HasLeader: true, Raft.Recovery: null },
            IsRecovering = peer.Raft?.Recovery is not null,
        });

    private StartupSettings Settings() => new()
    {
        DataDirectory = SimDisk.DataPath,
        Name = member.Name,
        PeerUrls = [member.PeerUrl],
        InitialCluster = world.Members.Take(world.Settings.Members).ToDictionary(
            static each => each.Name,
            each => ImmutableArray.Create(member.IsJoining ? each.PeerUrl : each.FirstPeerUrl)),
        InitialClusterToken = Token,
        IsJoining = member.IsJoining,
        ForceNewCluster = world.Force.HasFlag(member),
        DirectoryId = (ulong)world.Random.NextInt64(1, long.MaxValue),
    };
}
