using ActorEtcd.Host.Member.Lifecycle;
using ActorEtcd.Host.Member.Transport;
using ActorEtcd.Persistence.DataDir;
using ActorEtcd.Raft;
using ActorEtcd.Raft.Recovery;
using ActorEtcd.Specs.Support.Simulation;

namespace ActorEtcd.Specs.Simulation.Cluster;

/// <summary>
/// An operator who crashes a member at any moment and then wipes its directory, rolls it back, or deletes, truncates or swaps some of
/// its files, or who runs it at another address. One member is affected at a time, under the conditions that the guarantees page states.
/// The member must refuse to start or keep every invariant.
/// </summary>
internal sealed class SimOperator(SimWorld world)
{
    private static readonly string IncarnationsPath =
        Path.Combine(SimDisk.DataPath, "member", DataDirectory.IncarnationsName);

    private static readonly SimFault[] Mistakes =
        [SimFault.FilesDeleted, SimFault.FilesTruncated, SimFault.FilesSwapped, SimFault.Wiped, SimFault.RolledBack, SimFault.FilesRolledBack];

    private readonly Dictionary<SimMember, Backup> _backups = [];
    private Backup? _beforeMistake;
    private long _commitAtMistake;

    /// <summary>A peer has shown the victim that its directory is outdated.</summary>
    private bool _wasOutdated;

    /// <summary>The member that has not recovered from the last mistake yet.</summary>
    public SimMember? Victim { get; private set; }

    /// <summary>The members that <see cref="SimFormerQuorum"/> has given other directories.</summary>
    public HashSet<SimMember> PutBack { get; } = [];

    /// <summary>Other faults are suspended, because only reachable peers protect against a rollback within the member's last run.</summary>
    public bool NeedsAllPeers { get; private set; }

    private bool IsAlone => world.Members.Count == 1;

    private bool HasGrown => !IsAlone && world.Settings.Members == 1;

    public bool HasAffected(SimMember member) => member == Victim || PutBack.Contains(member);

    /// <summary>Called before every fault.</summary>
    public void Observe()
    {
        if (Victim is { } victim && world.Copies.Clone is null && (HasRecovered(victim) || !victim.IsInGroup))
        {
            (Victim, NeedsAllPeers, world.IsHealed) = (null, false, false);
        }

        foreach (SimMember member in world.Members.Where(member => member.Node is not null && !member.HasLostLog))
        {
            if (!_backups.ContainsKey(member) || world.Random.Next(_backups[member].WasSoleVoter && !IsAlone ? 60 : 12) == 0)
            {
                _backups[member] = Copy(member) with { WasSoleVoter = IsSoleVoterOnDisk(member) };
            }
        }
    }

    public void MakeMistake(SimMember member)
    {
        // Only the first member of a grown cluster can come back alone.
        member = HasGrown && world.Random.Next(2) == 0 ? world.Members[0] : member;
        if (world.Members.Any(static each => each.IsInGroup && (each.HasLostLog || each.Disk.IsRotten || each.Disk.IsSuspect))
            || Victim is not null || world.Copies.Clone is not null
            || world.Changes.Table.Find(member.Id) is null || !_backups.TryGetValue(member, out Backup? backup))
        {
            return;
        }

        bool isChanging = world.Changes.IsInProgress;
        if (!isChanging)
        {
            world.Changes.StopRemoved();
        }

        if (IsAlone)
        {
            // A single member has no peer to notice a wipe or a rollback.
            Corrupt(member, Mistakes[world.Random.Next(3)], backup);
        }
        else if (world.Changes.Voters < (isChanging ? 3 : 2) || IsSoleVoterOnDisk(member))
        {
            // A change that is under way could leave the member as the only voter, and then no member would have the data.
            return;
        }
        else if (!isChanging && member.IsUp && world.Pair is null && world.Random.Next(4) == 0)
        {
            Displace(member);
        }
        else if (world.Changes.Voters == 2 && Peers(member).Any(peer => peer.Known.Find(member.Id)?.PeerUrls.Contains(member.PeerUrl) == false))
        {
            // Without its data the member would not be found at its new URL, and the update of the URL needs its vote.
            return;
        }
        else if (IsRemembered(member, byLearners: HasGrown || backup.WasSoleVoter))
        {
            bool mayFork = HasGrown && member.Number == 0 && world.Random.Next(2) == 0;

            // The guarantees advise this state, and all members in the flags.
            member.IsJoining |= mayFork && backup.WasSoleVoter && world.Random.Next(2) == 0;
            Corrupt(member, mayFork ? backup.WasSoleVoter ? SimFault.RolledBack : SimFault.Wiped : Mistakes[world.Random.Next(Mistakes.Length)], backup);
        }
    }

    /// <summary>A supervisor restarts an outdated member before anyone reads its log.</summary>
    public bool OverlooksRefusal(SimMember member)
    {
        bool isFirst = member == Victim && !_wasOutdated;
        _wasOutdated |= isFirst;
        return isFirst;
    }

    /// <summary>Follows the member's advice: moves its directory away or, where no peer has the data, puts the files back.</summary>
    public void Refused(SimMember member, bool awaitsQuorum = false, bool advisesMove = false)
    {
        if (member != Victim)
        {
            return;
        }

        // The flags of its first start no longer name its peers, or its own URL.
        member.IsJoining |= HasGrown || member.PeerUrl != member.FirstPeerUrl;

        // One of two voters would wait for ever for a quorum without it.
        if (!awaitsQuorum || world.Changes.Voters == 2 || advisesMove)
        {
            Restore(member, IsAlone ? _beforeMistake! : new Backup([]));
        }
    }

    /// <summary>The victim of the last mistake is left behind by a forced member.</summary>
    public void GiveUp() => Victim = null;

    /// <summary>Whether the member starts from a directory in which it is the only voter, although the cluster has others.</summary>
    /// <param name="startup">
    /// If a peer has named the present voters, or has dialed an empty member, the guarantees make no exception for it.
    /// </param>
    public bool IsFork(SimMember member, MemberStart start, SimStartup startup)
    {
        bool wasWarned = _wasOutdated
            || (world.Changes.Voters > 1 && startup.Responses.Any(ListsPresentMembers))
            || (startup.WasDialed && member.Disk.Durable.LastIndex == 0);
        bool isFork = member == Victim && !IsAlone && !wasWarned && (member.IsFork || world.Changes.Voters > 1)
            && (RaftSafety.StartsAlone(member.Disk.Durable.ToRecovered(), member.Id) || (member.Disk.Durable.LastIndex == 0 && start.Entries.Length == 1));
        if (isFork)
        {
            world.Count(SimFault.Forked);
        }

        return isFork;
    }

    /// <summary>Whether the peers know a run of the clone that the member's own directory lacks.</summary>
    public bool HasSuperseded(SimMember clone, SimMember member) => IsRemembered(clone, byLearners: false) && !TableOf(member)!.Own.Follows(TableOf(clone)!.Own);

    /// <summary>The member is about to start from a directory that its clone has left behind.</summary>
    public void Outdated(SimMember member)
    {
        _commitAtMistake = world.Invariants.CommitMax;
        world.Invariants.Lost(member);
    }

    private static bool IsSoleVoterOnDisk(SimMember member) => RaftSafety.ConfigurationOf(member.Disk.Durable.ToRecovered()).IsSoleVoter(member.Id);

    private bool ListsPresentMembers(PeerMemberList peer) =>
        peer.Members.Select(static member => (member.Id, member.IsLearner))
            .SequenceEqual(world.Changes.Table.Members.Values.Select(static member => (member.Id, member.IsLearner)));

    private bool HasRecovered(SimMember victim) => victim is { IsFork: false, Node: not null, Raft: { Recovery: null } s }
        && s.Log.DurableIndex > _commitAtMistake && s.Log.AppliedIndex > _commitAtMistake && IsRemembered(victim, byLearners: false);

    private void Displace(SimMember member)
    {
        switch (world.Random.Next(4))
        {
            case 0:
                world.Copies.Move(member);
                break;
            case 1 when !world.Members.Any(static peer => peer.PeerUrl != peer.FirstPeerUrl):
                member.CrashNow();
                Victim = member;
                world.Copies.RunInstead(member);
                break;
            default:
                world.Copies.RunBeside(member);
                break;
        }
    }

    private void Corrupt(SimMember member, SimFault mistake, Backup backup)
    {
        bool needsAllPeers = mistake == SimFault.FilesRolledBack || (mistake == SimFault.RolledBack && !IsFromEarlierRun(backup, member));
        if (needsAllPeers && (backup.WasSoleVoter || world.Changes.IsInProgress
            || Peers(member).Any(static peer => peer.IsStopping)
            || !Peers(member).All(peer => peer.Raft is { Role: not RaftRole.Candidate } s && s.Term == member.Disk.Durable.Term)))
        {
            return;
        }

        if (member.IsUp)
        {
            member.CrashNow();
        }

        world.Trace($"operator at {member.Number + 1}: {mistake}");
        world.Count(mistake);
        if (world.Changes.Voters == 2)
        {
            world.Count(SimFault.MistakeWithTwoVoters);
        }

        (Victim, NeedsAllPeers, _beforeMistake, _commitAtMistake) = (member, needsAllPeers, Copy(member), world.Invariants.CommitMax);
        Restore(member, mistake == SimFault.RolledBack ? backup : Change(Copy(member), mistake, backup));
        if (mistake is SimFault.RolledBack or SimFault.FilesRolledBack)
        {
            world.Invariants.Lost(member);
            world.Serving.RolledBack(member);
        }

        if (needsAllPeers)
        {
            world.Nemesis.Heal();
        }
    }

    private static Backup Copy(SimMember member) => new(member.Disk.Files.Copy());

    private void Restore(SimMember member, Backup backup)
    {
        member.Disk.Replace(backup.Files);
        _wasOutdated = false;
    }

    private static IncarnationTable? TableOf(SimMember member) =>
        IncarnationFile.Decode(member.Disk.Files.DurableFiles.FirstOrDefault(static file => file.Key == IncarnationsPath).Value?.Durable);

    private static bool IsFromEarlierRun(Backup backup, SimMember member) =>
        !IncarnationFile.Decode(backup.Files[IncarnationsPath])!.Own.Follows(TableOf(member)!.Own);

    /// <summary>Removed members that still run are voters of the older lists, so they count too.</summary>
    private IEnumerable<SimMember> Peers(SimMember member) =>
        world.Members.Where(peer => peer.Id != member.Id && (peer.IsInGroup || world.Changes.Table.Find(peer.Id) is not null));

    /// <param name="byLearners">A member that may come back as the only voter leads at once, and a learner would follow it.</param>
    private bool IsRemembered(SimMember member, bool byLearners) => TableOf(member) is { } table && Peers(member).All(peer =>
        TableOf(peer)?.Peers.GetValueOrDefault(member.Id) == table.Own || (!byLearners && world.Changes.Table.Find(peer.Id) is { IsLearner: true }));

    private Backup Change(Backup disk, SimFault mistake, Backup older)
    {
        Dictionary<string, byte[]> files = disk.Files;
        string[] paths = [.. files.Keys.Where(static path => !path.Contains($"{Path.DirectorySeparatorChar}damaged-", StringComparison.Ordinal) && !path.EndsWith(".tmp", StringComparison.Ordinal))];
        world.Random.Shuffle(paths);
        if (mistake == SimFault.Wiped)
        {
            files.Clear();
        }

        foreach (string path in paths.Take(world.Random.Next(2) == 0 ? 1 : world.Random.Next(1, paths.Length - 1)))
        {
            world.Trace($"{mistake} {path}");
            switch (mistake)
            {
                case SimFault.FilesTruncated:
                    files[path] = files[path][..(int)(files[path].Length * world.Random.NextDouble())];
                    break;
                case SimFault.FilesSwapped when !IsAlone && world.Random.Next(2) == 0 && Peers(Victim!).First().Disk.Files.Copy().TryGetValue(path, out byte[]? foreign):
                    files[path] = foreign;
                    break;
                case SimFault.FilesSwapped:
                    (files[path], files[paths[^1]]) = (files[paths[^1]], files[path]);
                    break;
                case SimFault.FilesRolledBack when older.Files.TryGetValue(path, out byte[]? old):
                    files[path] = old;
                    break;
                default:
                    files.Remove(path);
                    break;
            }
        }

        return disk;
    }

    private sealed record Backup(Dictionary<string, byte[]> Files, bool WasSoleVoter = false);
}
