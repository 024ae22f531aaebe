using ActorEtcd.Client;
using ActorEtcd.Log;
using ActorEtcd.Members;
using ActorEtcd.Messages;
using ActorEtcd.Raft;
using ActorEtcd.Specs.Support.Simulation;

namespace ActorEtcd.Specs.Simulation.Cluster;

/// <summary>Requests membership changes, several at once at times. Starts the members that were added, and stops the removed ones.</summary>
internal sealed class SimMemberChanges(SimWorld world)
{
    /// <summary>Longer than a request lives, or a message is delayed.</summary>
    private static readonly TimeSpan InFlightMax = TimeSpan.FromSeconds(4);

    private static readonly TimeSpan PromotedWithin = TimeSpan.FromSeconds(40);

    private readonly HashSet<MemberId> _asked = [];
    private TimeSpan _requestedAt = -InFlightMax;

    /// <summary>The newest list that any member has applied, apart from names and URLs.</summary>
    public MemberTable Table { get; private set; } = world.Initial;

    public int Voters => Table.Voters.Count();

    /// <summary>Whether a change may be on its way, or is not in force at every member.</summary>
    public bool IsInProgress => world.Settings.Spares > 0 && (world.Now - _requestedAt < InFlightMax || !IsInForce);

    private bool IsInForce => world.Members.Where(member => Table.Find(member.Id) is not null).All(HasSettled);

    public bool WasAsked(SimMember member) => _asked.Contains(member.Id);

    /// <summary>Some member has applied a change of the list.</summary>
    public void Applied(MemberTable table)
    {
        if (AgeOf(table).CompareTo(AgeOf(Table)) <= 0)
        {
            return;
        }

        // The second voter is let in before it runs.
        int voters = table.Voters.Count();
        int started = world.Members.Count(member => member.WasStarted && table.Find(member.Id) is { IsLearner: false });
        world.Check(
            !world.Settings.StrictReconfigurationCheck || world.Force.IsInProgress || Voters == 1 || Voters == voters || started >= RaftConfiguration.Majority(voters),
            $"a change passed the strict check and leaves {voters} voters, of which {started} have started");
        if (voters < Voters && world.Members.Any(member => member.HasLostLog && table.Find(member.Id) is not null))
        {
            world.Count(SimFault.RemovedDuringRecovery);
        }

        Table = table;
        foreach (SimMember member in world.Members.Where(member => !member.WasStarted && table.Find(member.Id) is not null))
        {
            world.After(TimeSpan.FromMilliseconds(world.Random.Next(1, 500)), () => Join(member));
        }
    }

    public void Request()
    {
        // Two voters cannot commit a change without the member that has lost data, and its recovery waits for the change's voters.
        if (Voters == 2 && world.Operator.Victim is not null)
        {
            return;
        }

        bool isBurst = world.Random.Next(3) == 0;
        int kind = world.Random.Next(4);
        for (int left = isBurst ? 3 : 1; left > 0 && world.Load.AnyMember() is { } asked; left--)
        {
            Request(asked, kind, mayBeLearner: !isBurst);
        }
    }

    /// <summary>A leader has had a member's readiness, and may request a promotion next.</summary>
    public void Surveyed() => _requestedAt = world.Now;

    /// <summary>
    /// A member has decided to stop. It runs on while its removal is not in force everywhere, because the others may
    /// then need it for longer than it waits.
    /// </summary>
    public void StopsAsRemoved(SimMember member)
    {
        bool isRemoved = Table.IsRemoved(member.Id);
        world.Check(isRemoved || world.Force.HasHappened, $"member {member.Id} stops as removed, but is not");
        if (world.Settings.RemovedMembersLeave && isRemoved && IsInForce)
        {
            world.Count(SimFault.RemovedMemberLeft);
            member.Leave();
        }
    }

    /// <summary>A healed cluster promotes every learner, unless that lacks memory for its store.</summary>
    public void ProvePromotion()
    {
        if (world.Settings.PromotesLearners && !world.RunUntil(world.Now + PromotedWithin, IsDone) && !world.IsOver)
        {
            world.Fail($"a learner is not promoted within {PromotedWithin.TotalSeconds} s in a healed cluster");
        }

        bool IsDone() => !world.Members.Any(member =>
            Table.Find(member.Id) is { IsLearner: true } && member.Node is not { MemoryQuota.NeedsOperator: true });
    }

    public void StopRemoved()
    {
        foreach (SimMember member in world.Members.Where(member => member.IsInGroup && Table.IsRemoved(member.Id)))
        {
            member.Leave();
        }
    }

    /// <summary>Ids are only ever added, promoted and removed, so this grows with every such change.</summary>
    private static (int Ids, int Voters) AgeOf(MemberTable table) => (table.Members.Count + (2 * table.Removed.Count), table.Voters.Count());

    private bool HasSettled(SimMember member) => member is { IsUp: true, Raft: { } s } && Membership.PendingVoters(s) is null
        && s.Configuration.Contains(member.Id) && AgeOf(member.Known) == AgeOf(Table)
        && RaftSafety.ConfigurationOf(member.Disk.Durable.ToRecovered()).Equals(s.Configuration);

    private void Request(SimMember asked, int kind, bool mayBeLearner)
    {
        MemberTable known = asked.Node!.Members;
        Member[] learners = [.. known.Members.Values.Where(static member => member.IsLearner)];
        SimMember? fresh = world.Members.Skip(world.Settings.Members).FirstOrDefault(member => !WasAsked(member) && !world.Force.IsLeftBehind(member));
        if (kind == 0 && known.Members.Count > 1)
        {
            MemberId removed = known.Members.Keys.ElementAt(world.Random.Next(known.Members.Count));
            _ = AskAsync(asked, SimFault.MemberRemoved, removed, node => node.MemberRemoveAsync(removed));
        }
        else if (kind == 1 && learners.Length > 0)
        {
            MemberId promoted = learners[world.Random.Next(learners.Length)].Id;
            _ = AskAsync(asked, SimFault.MemberPromoted, promoted, node => node.MemberPromoteAsync(promoted));
        }
        else if (fresh is not null && known.Members.Count < 6)
        {
            _asked.Add(fresh.Id);
            Member added = fresh.Description(isLearner: mayBeLearner && world.Random.Next(2) == 0);
            _ = AskAsync(asked, SimFault.MemberAdded, added.Id, node => node.MemberAddAsync(added));
        }
    }

    private async Task AskAsync(SimMember asked, SimFault change, MemberId subject, Func<EtcdNode, ValueTask<MembersResult>> call)
    {
        _requestedAt = world.Now;
        SimOutcome<MembersResult> outcome = await world.Load.Call(asked, call);
        world.Trace($"operator at {asked.Number + 1}: {change} {subject}: {(outcome.IsKnown ? outcome.Error.ToString() : "unknown")}");
        if (outcome.IsSuccess)
        {
            world.Count(change);
        }
        else if (change == SimFault.MemberAdded && outcome.Error is EtcdError.Unhealthy or EtcdError.MemberNotEnoughStarted)
        {
            _asked.Remove(subject);
        }
    }

    private void Join(SimMember member)
    {
        if (!member.WasStarted && !Table.IsRemoved(member.Id) && !world.Force.IsLeftBehind(member))
        {
            member.IsInGroup = true;
            member.Start();
        }
    }
}
