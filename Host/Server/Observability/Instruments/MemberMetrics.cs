using System.Collections.Immutable;
using ActorEtcd.Host.Server.Observability.Metrics;
using ActorEtcd.Members;

namespace ActorEtcd.Host.Server.Observability.Instruments;

/// <summary>Metrics of known peers and learner promotions, under etcd's names.</summary>
/// <param name="met">Called for each peer when it first appears.</param>
internal sealed class MemberMetrics(MetricRegistry registry, MemberId self, Func<bool> isLeader, Action<MemberId> met)
{
    private readonly MetricFamily<Gauge> _known = registry.Gauges(
        "etcd_network_known_peers", "Whether the peer is a known cluster member: 1 or 0.", "Local", "Remote");

    private readonly Counter _promoted = registry.Counter(
        "etcd_server_learner_promote_successes", "Successful learner promotions while this member was the leader.");

    private ImmutableSortedDictionary<MemberId, ActorEtcd.Members.Member> _members = ImmutableSortedDictionary<MemberId, ActorEtcd.Members.Member>.Empty;

    /// <summary>The member list has changed. Calls must not overlap.</summary>
    public void Changed(MemberTable table)
    {
        foreach (var id in _members.Keys.Where(id => !table.Members.ContainsKey(id)))
        {
            _known.With(self.ToString(), id.ToString()).Set(0);
        }

        foreach (var member in table.Members.Values)
        {
            _known.With(self.ToString(), member.Id.ToString()).Set(1);
            if (member.Id != self && !_members.ContainsKey(member.Id))
            {
                met(member.Id);
            }

            if (!member.IsLearner && _members.TryGetValue(member.Id, out var before) && before.IsLearner && isLeader())
            {
                _promoted.Increment();
            }
        }

        _members = table.Members;
    }
}
