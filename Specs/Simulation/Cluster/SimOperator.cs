using ActorEtcd.Persistence.DataDir;
using ActorEtcd.Raft;
using ActorEtcd.Store;

namespace ActorEtcd.Specs.Sim;

/// <summary>
/// An operator who crashes a member at any moment and then wipes its directory, rolls it back, or deletes, truncates or swaps some of
/// its files. One member is affected at a time, under the conditions that the guarantees page states. The member must refuse to start
/// or keep every invariant.
/// </summary>
internal sealed class SimOperator(SimWorld world)
{
    private const string IncarnationsPath = $"{SimDisk.DataPath}/member/{DataDirectory.IncarnationsName}";

    private static readonly SimFault[] Mistakes =
        [SimFault.FilesDeleted, SimFault.FilesTruncated, SimFault.FilesSwapped, SimFault.Wiped, SimFault.RolledBack, SimFault.FilesRolledBack];

    private readonly Dictionary<SimMember, Backup> _backups = [];
    private Backup? _beforeMistake;
    private long _commitAtMistake;

    /// <summary>The member that has not recovered from the last mistake yet.</summary>
    public SimMember? Victim { get; private set; }

    /// <summary>Other faults are suspended, because only reachable peers protect against a rollback within the member's last run.</summary>
    public bool NeedsAllPeers { get; private set; }

    private bool IsAlone => world.Members.Count == 1;

    /// <summary>Called before every fault.</summary>
    public void Observe()
    {
        if (Victim is { Node: not null, Raft: { Recovery: null } s } victim && s.Log.DurableIndex > _commitAtMistake
            && s.Log.AppliedIndex > _commitAtMistake && IsWitnessed(victim))
        {
            (Victim, NeedsAllPeers, world.IsHealed) = (null, false, false);
        }

        foreach (SimMember member in world.Members.Where(member => member.Node is not null && !member.HasLostLog))
        {
            if (!_backups.ContainsKey(member) || world.Random.Next(12) == 0)
            {
                _backups[member] = Copy(member);
            }
        }
    }

    public void MakeMistake(SimMember member)
    {
        if (world.Members.Any(static each => each.HasLostLog || each.Disk.IsRotten || each.Disk.IsSuspect)
            || !_backups.TryGetValue(member, out Backup? backup) || !IsWitnessed(member))
        {
            return;
        }

        // A single member has no witness of a wipe or a rollback.
        SimFault mistake = Mistakes[world.Random.Next(IsAlone ? 3 : Mistakes.Length)];
        bool needsAllPeers = mistake == SimFault.FilesRolledBack || (mistake == SimFault.RolledBack && !IsFromEarlierRun(backup, member));
        if (needsAllPeers && !Peers(member).All(peer => peer.Raft is { Role: not RaftRole.Candidate } s && s.Term == member.Disk.Durable.Term))
        {
            return;
        }

        if (member.IsUp)
        {
            member.CrashNow();
        }

        world.Trace($"operator at {member.Number + 1}: {mistake}");
        world.Count(mistake);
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

    /// <summary>Follows the member's advice: moves its directory away or, where no peer has the data, puts the files back.</summary>
    public void Refused(SimMember member)
    {
        if (member == Victim)
        {
            Restore(member, IsAlone ? _beforeMistake! : new Backup([], new MemorySegmentStorage()));
        }
    }

    private static Backup Copy(SimMember member) => new(member.Disk.Files.Copy(), member.Segments.Crash());

    private static void Restore(SimMember member, Backup backup)
    {
        member.Disk.Replace(backup.Files);
        member.Segments = backup.Segments.Crash();
    }

    private static IncarnationTable? TableOf(SimMember member) =>
        IncarnationFile.Decode(member.Disk.Files.DurableFiles.FirstOrDefault(static file => file.Key == IncarnationsPath).Value?.Durable);

    private static bool IsFromEarlierRun(Backup backup, SimMember member) =>
        !IncarnationFile.Decode(backup.Files[IncarnationsPath])!.Own.Follows(TableOf(member)!.Own);

    private IEnumerable<SimMember> Peers(SimMember member) => world.Members.Where(peer => peer != member);

    private bool IsWitnessed(SimMember member) =>
        TableOf(member) is { } table && Peers(member).All(peer => TableOf(peer)?.Peers.GetValueOrDefault(member.Id) == table.Own);

    private Backup Change(Backup disk, SimFault mistake, Backup older)
    {
        Dictionary<string, byte[]> files = disk.Files;
        string[] paths = [.. files.Keys.Where(static path => !path.Contains("/damaged-", StringComparison.Ordinal) && !path.EndsWith(".tmp", StringComparison.Ordinal))];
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

    private sealed record Backup(Dictionary<string, byte[]> Files, MemorySegmentStorage Segments);
}
