using ActorEtcd.Log;
using ActorEtcd.Messages;

namespace ActorEtcd.Host.Tools.Recovery.Planning;

/// <summary>
/// Finds the sources whose files are intact, but whose state may not be the cluster's. A recovery copies one source to
/// all members, which then agree, so no later check would notice the wrong state.
/// </summary>
internal static class Divergence
{
    /// <summary>The sources, with what speaks against each added to its damage.</summary>
    public static SourceFacts[] Mark(SourceFacts[] sources)
    {
        // Alarms come first. Otherwise a member that is known to have diverged would be compared with a healthy one,
        // and without a quorum to decide between their hashes, both would count as damaged.
        SourceFacts[] marked = [.. sources.Select(source => With(source, AlarmAgainst(source, sources)))];
        SourceFacts[] hashed = [.. marked.Where(IsComparable)];
        return [.. marked.Select(source => IsComparable(source) ? With(source, DifferenceOf(source, hashed)) : source)];
    }

    private static bool IsComparable(SourceFacts source) => source is { Hash: not null, Damage.IsEmpty: true };

    private static SourceFacts With(SourceFacts source, string? damage)
        => damage is null ? source : source with { Damage = source.Damage.Add(damage) };

    private static string? AlarmAgainst(SourceFacts source, SourceFacts[] sources)
    {
        if (source.StateFrom is not var (member, index))
        {
            return null;
        }

        var alarms = sources.Where(other => !other.Alarms.IsEmpty && IsWitness(other))
            .SelectMany(static witness => witness.Alarms)
            .Where(static alarm => alarm.Alarm == AlarmType.Corrupt)
            .ToList();
        var isNamed = !member.IsNone && alarms.Exists(alarm => alarm.Member == member);
        var isFromAnyMember = member.IsNone || source.IsStandby;
        var mayBeMeant = alarms.Exists(alarm => alarm.Member.IsNone || (isFromAnyMember && !alarm.IsFence));
        return isNamed ? $"it has the state of member {member}, which a CORRUPT alarm names"
            : mayBeMeant ? "a CORRUPT alarm says that the members differ, but not whether this state is the right one"
            : null;

        // A member may have stopped before it got the alarm. An older source may show one from before its repair.
        bool IsWitness(SourceFacts other) => other.Name == source.Name || source.Follows(other)
            || other.Log.Covers(source.Log) || other.Log.SharedWith(source.Log) >= index;
    }

    // Only members vote. A timeline or a second copy of a directory repeats the state of one of them, so if those
    // counted, a diverged member and its own backup could outvote a healthy member.
    private static string? DifferenceOf(SourceFacts source, SourceFacts[] hashed)
    {
        SourceFacts[] peers = [.. hashed.Where(other => other.Log.HasSameEnd(source.Log))];
        var agreeing = peers.Where(peer => peer.Hash == source.Hash).Select(static peer => peer.Member);
        string[] differing = [.. peers.Where(peer => peer.Hash != source.Hash).Select(static peer => peer.Name)];
        return differing is [] || RaftConfiguration.OfVoters(source.Voters).IsQuorum(agreeing.Contains)
            ? null
            : $"its state differs from that of {string.Join(" and ", differing)} after the same log entry, "
                + "and no quorum confirms it";
    }
}
