using ActorEtcd.Log;
using ActorEtcd.Raft;

namespace ActorEtcd.Specs.Simulation;

/// <summary>
/// An operator who wipes members or rolls them back, one at a time, and does not tell them. Each mistake is made under exactly the
/// condition that the guarantees page states for it.
/// </summary>
internal sealed class RaftSimOperator(RaftSimWorld world)
{
    /// <summary>Longer than any message is delayed or any member paused.</summary>
    private static readonly TimeSpan InFlightMax = TimeSpan.FromSeconds(5);

    private readonly Dictionary<MemberId, RaftSimDisk.Backup> _backups = [];

    /// <summary>When a membership change was last requested.</summary>
    public TimeSpan ReconfiguredAt { get; set; } = -InFlightMax;

    public Dictionary<string, int> Mistakes { get; } = [];

    public void Act(RaftSimMember member, RaftConfiguration group)
    {
        if (!group.Contains(member.Id) || world.Members.Any(static each => each.HasLostLog))
        {
            return;
        }

        if (!_backups.TryGetValue(member.Id, out var backup) || world.Random.Next(4) == 0)
        {
            _backups[member.Id] = member.Disk.Copy();
            return;
        }

        RaftSimMember[] peers = [.. world.Members.Where(peer => peer != member && group.Contains(peer.Id))];
        if (group.Voters.Length < 3 || IsMembershipChanging(group) || !peers.All(peer => HasSeenCurrentRun(peer, member)))
        {
            return;
        }

        if (world.Random.Next(3) == 0)
        {
            Make("wipe", member, null);
        }
        else if (!backup.Incarnations.Own.Follows(member.Disk.Incarnations.Initial.Own))
        {
            Make("rollback to an earlier run", member, backup);
        }
        else if (!world.IsAnyPaused && peers.All(peer => peer.IsUp && peer.State!.Term == member.Disk.Durable.Term && peer.State.Role != RaftRole.Candidate))
        {
            world.SuspendFaults(TimeSpan.FromSeconds(12), member.AssumeCaughtUp);
            Make("rollback within the last run", member, backup);
        }
    }

    private static bool HasSeenCurrentRun(RaftSimMember peer, RaftSimMember member) =>
        peer.Disk.Incarnations.Initial.Peers.GetValueOrDefault(member.Id) == member.Disk.Incarnations.Initial.Own;

    private bool IsMembershipChanging(RaftConfiguration group) => world.Now - ReconfiguredAt < InFlightMax
        || (world.Settings.Spares > 0 && world.Members.Any(member => group.Contains(member.Id) && (member.Group != group || member.HasPendingChange)));

    private void Make(string mistake, RaftSimMember member, RaftSimDisk.Backup? backup)
    {
        world.Trace($"{mistake} of {member.Id}");
        world.StopRemoved();
        Mistakes[mistake] = Mistakes.GetValueOrDefault(mistake) + 1;
        member.ReplaceDisk(backup);
        member.Start();
    }
}
