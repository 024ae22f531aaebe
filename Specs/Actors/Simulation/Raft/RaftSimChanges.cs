using ActorEtcd.Log;
using ActorEtcd.Specs.Support.Simulation;

namespace ActorEtcd.Specs.Actors.Simulation.Raft;

/// <summary>Requests membership changes, starts the members that were added and stops those that were removed.</summary>
internal sealed class RaftSimChanges(RaftSimWorld world)
{
    /// <summary>Longer than any message is delayed or any member paused.</summary>
    private static readonly TimeSpan InFlightMax = TimeSpan.FromSeconds(5);

    private TimeSpan _requestedAt = -InFlightMax;

    /// <summary>The newest configuration that any member has applied.</summary>
    public RaftConfiguration Group { get; private set; } = world.InitialGroup;

    public int Count { get; private set; }

    /// <summary>Removed members that have not been stopped for good.</summary>
    public IEnumerable<RaftSimMember> Removed => world.Members.Where(member => member.IsInGroup && !Group.Contains(member.Id));

    /// <summary>Whether a change may be on its way, or is not in force at every member.</summary>
    public bool IsInProgress => world.Now - _requestedAt < InFlightMax
        || (world.Settings.Spares > 0 && world.Members.Except(Removed).Any(member => member.IsInGroup && (member.Group != Group || member.HasPendingChange)));

    /// <summary>A change was applied for the first time.</summary>
    public void Applied(RaftConfiguration group)
    {
        foreach (var member in world.Members.Where(member => !member.IsInGroup && !member.NeverStarts && group.Contains(member.Id)))
        {
            world.Trace($"join {member.Id}");
            member.IsInGroup = true;
            member.Start();
        }

        world.Trace($"the group is {group} in epoch {group.Epoch}");
        Count++;
        Group = group;
    }

    /// <summary>Some member is asked for changes that fit what it has applied.</summary>
    public void Request()
    {
        var asked = world.Members[world.Random.Next(world.Members.Count)];
        if (world.Settings.MistakePercent > 0)
        {
            asked = world.Members[(int)Group.Voters[world.Random.Next(Group.Voters.Length)].Value - 1];
        }

        if (!asked.IsUp || asked.HasLostLog)
        {
            return;
        }

        _requestedAt = world.Now;
        for (var burst = world.Random.Next(1, 4); burst > 0; burst--)
        {
            if (Choose(asked.Group) is { } change && KeepsQuorum(asked.Group, change))
            {
                world.Trace($"ask {asked.Id} for {change.Kind} {change.Member}");
                asked.Reconfigure(world.Settings.MistakePercent > 0 ? change with { CheckedVoters = ConfigurationChange.Fingerprint(asked.Group.Voters) } : change);
            }
        }
    }

    public void StopRemoved()
    {
        foreach (var member in Removed)
        {
            world.Trace($"stop {member.Id}");
            member.Leave();
        }
    }

    /// <summary>Stands in for the strict reconfiguration check: members that have lost data do not count.</summary>
    private bool KeepsQuorum(RaftConfiguration group, ConfigurationChange change)
    {
        MemberId[] voters = change.Kind switch
        {
            ConfigurationChangeKind.RemoveMember => [.. group.Voters.Remove(change.Member)],
            ConfigurationChangeKind.AddVoter => [.. group.Voters, change.Member],
            _ => [.. group.Voters],
        };
        var lost = world.Members.Count(member => member.HasLostLog && voters.Contains(member.Id));
        return lost == 0 || voters.Count(group.IsVoter) - lost >= RaftConfiguration.Majority(voters.Length);
    }

    private ConfigurationChange? Choose(RaftConfiguration group)
    {
        var kind = world.Random.Next(5);
        if (kind is 0 or 1 && group.Members.Length > 1)
        {
            return new(ConfigurationChangeKind.RemoveMember, group.Members[world.Random.Next(group.Members.Length)], Bytes.Empty);
        }

        if (kind == 2 && !group.Learners.IsEmpty)
        {
            var learner = group.Learners[world.Random.Next(group.Learners.Length)];
            return new(ConfigurationChangeKind.AddVoter, learner, RaftSafety.Promotion);
        }

        if (world.Members.FirstOrDefault(static member => !member.WasAsked) is not { } fresh || group.Members.Length >= 7)
        {
            return null;
        }

        fresh.WasAsked = true;
        fresh.NeverStarts = kind == 3 && world.Settings.MistakePercent > 0 && world.Random.Next(2) == 0;
        return new(kind == 3 ? ConfigurationChangeKind.AddLearner : ConfigurationChangeKind.AddVoter, fresh.Id, Bytes.Empty);
    }
}
