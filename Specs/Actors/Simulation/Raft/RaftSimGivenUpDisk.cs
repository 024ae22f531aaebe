using ActorEtcd.Raft;

namespace ActorEtcd.Specs.Actors.Simulation.Raft;

/// <summary>
/// An operator who copies all disks at one moment, later puts them back, and still later starts a member on the disk that was given up then.
/// The only condition is that of the guarantees: each disk has stored a commit since the copies. Who has met whom does not matter.
/// </summary>
internal sealed class RaftSimGivenUpDisk(RaftSimWorld world)
{
    private RaftSimDisk.Backup[]? _copies;
    private (RaftSimMember Member, RaftSimDisk.Backup Disk, PeerMessage[] Late)? _shelved;

    public void Act()
    {
        if (world.Members.FirstOrDefault(static member => member.HasLostLog) is { } lost)
        {
            if (lost.IsGivenUp && world.Random.Next(8) == 0)
            {
                lost.LoseLog();
            }
        }
        else if (_copies is null)
        {
            world.Trace("all disks are copied");
            _copies = [.. world.Members.Select(static member => member.Disk.Copy())];
            if (world.Random.Next(2) == 0)
            {
                world.Members.Where(static member => member.IsUp).ToList().ForEach(static member => member.Crash());
            }
        }
        else if (_shelved is not var (returner, disk, late))
        {
            PutBack(_copies, world.Members[world.Random.Next(world.Members.Count)]);
        }
        else if (world.Members.All(member => member == returner || HasCommittedSince(_copies, member)))
        {
            world.Trace($"the given-up disk of {returner.Id} returns");
            world.Operator.Mistakes.Add(RaftSimMistake.GivenUpDiskReturns);
            returner.ReplaceDisk(disk, isFork: true);
            returner.IsGivenUp = true;
            Array.ForEach(late, DeliverLate);
            (_copies, _shelved) = (null, null);
        }

        world.StartAll();
    }

    private static bool HasCommittedSince(RaftSimDisk.Backup[] copies, RaftSimMember member) =>
        member.Disk.Copy().CommitIndex > copies.Max(static copy => copy.Log.BaseIndex + copy.Log.Entries.Length);

    /// <summary>As from a process that was paused all the time. It must not disturb a member that has a leader.</summary>
    private void DeliverLate(PeerMessage message)
    {
        var member = world.Members[(int)message.To.Value - 1];
        if (member.State is { Leader: { IsNone: false } leader } state && leader != message.From)
        {
            member.Receive(message);
            world.Check(state.Leader == leader, $"member {member.Id} leaves its leader for a message of the given-up history");
        }
    }

    private void PutBack(RaftSimDisk.Backup[] copies, RaftSimMember shelved)
    {
        if (!HasCommittedSince(copies, shelved) || world.Random.Next(2) == 0)
        {
            return;
        }

        world.Trace("all copies are put back");
        _shelved = (shelved, shelved.Disk.Copy(), [.. shelved.LastMatched.Values]);
        world.DropMessages();
        foreach (var (member, copy) in world.Members.Zip(copies))
        {
            member.ReplaceDisk(copy, isFork: false);
            member.AssumeCaughtUp();
        }

        world.Invariants.CutBack(copies.Max(static copy => copy.CommitIndex));
    }
}
