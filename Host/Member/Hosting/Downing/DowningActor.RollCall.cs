using System.Collections.Immutable;
using ActorEtcd.Client;
using ActorEtcd.Raft;
using Akka.Actor;
using Akka.Cluster;
using Akka.Event;
using AkkaMember = Akka.Cluster.Member;

namespace ActorEtcd.Host.Member.Hosting.Downing;

// Akka does not say which links are broken, nor which instances reach the store. So its leader asks all of them.
internal sealed partial class DowningActor
{
    /// <summary>The members and their reachability, which must stay the same for stable-after.</summary>
    private HashSet<(UniqueAddress Member, bool IsUnreachable)> _view = [];
    private TimeSpan _stableSince;

    /// <summary>Since when all unreachable members have kept up with the gossip, beside an outsider.</summary>
    private TimeSpan? _indirectSince;
    private long _round;
    private bool _owesReport;

    /// <summary>The current roll call, and when this instance saw its own report for it.</summary>
    private (long Revision, TimeSpan? ReportedAt)? _call;

    private void ResetStability(HashSet<(UniqueAddress, bool)> view)
        => (_view, _stableSince, _round, _call) = (view, Now, _round + 1, null);

    private void Resolve(ClusterEvent.CurrentClusterState state)
    {
        List<AkkaMember> members = [.. state.Members.Where(one => IsActive(one) && !_records.IsDowned(NameOf(one)))];

        // As in Akka's resolver, instances that keep joining do not postpone the decision.
        var view = members.Where(member => HasJoined(member) || state.Unreachable.Contains(member))
            .Select(member => (member.UniqueAddress, state.Unreachable.Contains(member))).ToHashSet();
        if (!view.SetEquals(_view))
        {
            ResetStability(view);
        }

        var patience = PatienceWith(state);

        // The call is made halfway, so this does not delay the decision.
        var reportTimeout = patience * 0.4;
        var self = members.Find(member => member.UniqueAddress == _cluster.SelfUniqueAddress);
        var isResponsible = self is { Status: not MemberStatus.Joining } && DeciderOf(state, members) == self.Address;
        if (!isResponsible || Now - _stableSince < patience / 2)
        {
            _call = null;
        }
        else if (_call is not var (revision, reportedAt))
        {
            var round = _round;
            Start(Request.Call, async actor
                => actor.Tell(new Called(round, await downed.CallAsync().ConfigureAwait(false))));
        }
        else if (reportedAt is null)
        {
            // The others get their time from when the store is known to have delivered the call and taken a report.
            _call = (revision, _records.ReportOf(NameOf(self!), revision) is null ? default(TimeSpan?) : Now);
        }
        else if (Now - reportedAt >= reportTimeout && Now - _stableSince >= patience)
        {
            var (candidates, known) = (CandidatesOf(state, members, revision), _records.Revision);
            _call = null;
            Start(Request.Decide, _ => DecideAsync(candidates, known));
        }
    }

    // An outsider's resolver would down both ends of a broken link, and waits anew once one end is down. Deciding early
    // is safe, because the gossip tells that end. A member that returns from a pause looks the same, but only briefly.
    private TimeSpan PatienceWith(ClusterEvent.CurrentClusterState state)
    {
        var isIndirect = state.Members.Any(member => HasJoined(member) && IsOutsider(member))
            && state.Unreachable.Where(IsActive).All(member => state.SeenBy.Contains(member.Address));
        _indirectSince = isIndirect ? _indirectSince ?? Now : null;
        return Now - _indirectSince >= _stableAfter / 4 ? _stableAfter / 2 : _stableAfter;
    }

    private static bool HasJoined(AkkaMember member) => member.Status is MemberStatus.Up or MemberStatus.Leaving;

    // In place of an outsider, the instance decides that would lead without the outsiders.
    private Address? DeciderOf(ClusterEvent.CurrentClusterState state, List<AkkaMember> members)
        => members.Exists(member => member.Address == state.Leader && IgnoresRollCalls(member))
            ? members.Find(one => HasJoined(one) && !IgnoresRollCalls(one) && !state.Unreachable.Contains(one))?.Address
            : state.Leader;

    // The oldest are kept: they run the singletons, and an instance that restarts into the same fault loses again.
    private List<DowningCandidate> CandidatesOf(
        ClusterEvent.CurrentClusterState state, List<AkkaMember> members, long call)
    {
        List<DowningCandidate> candidates = [.. members
            .OrderBy(static member => member.Status != MemberStatus.Up)
            .ThenBy(static member => member, AkkaMember.AgeOrdering)
            .Select(member => new DowningCandidate(
                NameOf(member),
                _records.MemberOf(NameOf(member)) ?? MemberId.None,
                state.Unreachable.Contains(member),
                _records.ReportOf(NameOf(member), call))
            {
                IsLeaving = member.Status == MemberStatus.Leaving,
                IsOutsider = IgnoresRollCalls(member),
            })];

        // A quarantine makes a member unreachable for good, whatever the failure detectors say.
        var hasAllReports = members.Count == state.Members.Count
            && candidates.TrueForAll(static one => one.Report is not null || one.IsOutsider);
        var unexplained = candidates
            .Where(one => hasAllReports && one.IsUnreachable && !candidates.Exists(one.IsCutFrom))
            .Select(static one => one.Name).ToList();
        var self = DownedInstances.NameOf(_cluster.SelfUniqueAddress);
        return candidates.ConvertAll(one => one.Name == self && one.Report is { } own
            ? one with { Report = own with { Unreachable = own.Unreachable.Union(unexplained) } }
            : one);
    }

    private async Task DecideAsync(List<DowningCandidate> candidates, long knownRevision)
    {
        var members = candidates.TrueForAll(static one => one.Member.IsNone)
            ? []
            : await _etcd.MembersAsync().ConfigureAwait(false);
        var voters = members.Where(static member => !member.IsLearner).Select(static voter => voter.Id).ToHashSet();
        if (DowningDecision.VictimsOf(candidates, voters) is not { } victims)
        {
            if (_warnings.IsDue(nameof(DowningDecision), string.Empty))
            {
                var unreachable = candidates.Where(static one => one.IsUnreachable).Select(static one => one.Name);
                _log.Warning(
                    "no instance is downed, because the store would lose its quorum; repair the links to {0}",
                    string.Join(", ", unreachable));
            }
        }
        else if (victims.Count > 0 && await downed.TryRecordAsync(victims, knownRevision).ConfigureAwait(false))
        {
            var names = string.Join(", ", victims.Select(static one => one.Name));
            _log.Warning("the split brain resolver has downed {0}", names);
        }
    }

    private void ReportIfCalled()
    {
        if (!_owesReport || _isStopping || _running.Contains(Request.Report))
        {
            return;
        }

        _owesReport = false;
        var suspects = _cluster.State.Members.Where(member => !_cluster.FailureDetector.IsAvailable(member.Address));
        var report = new InstanceReport([.. suspects.Select(NameOf)]);
        var isRegistered = _records.IsRegistered(DownedInstances.NameOf(_cluster.SelfUniqueAddress));
        Start(Request.Report, async _ =>
        {
            // A voter that reports without its registration would count as a client.
            await (isRegistered ? Task.CompletedTask : downed.RegisterAsReaderAsync()).ConfigureAwait(false);
            var node = await _etcd.NodeIfEmbeddedAsync().ConfigureAwait(false);
            await downed.ReportAsync(node is null ? report : report with
            {
                Peers = node.Settings.Reachability.Current.Where(static peer => peer.Value.IsReachable)
                    .Select(static peer => peer.Key).ToImmutableHashSet(),
                IsLeader = node.Status.Role == RaftRole.Leader,
                CanContinueAlone = node.Pair.Current is { IsHolder: true } or { IsProtected: true },
            }).ConfigureAwait(false);
        });
    }
}
