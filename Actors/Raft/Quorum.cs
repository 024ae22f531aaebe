using ActorEtcd.Log;

namespace ActorEtcd.Raft;

/// <summary>What a quorum of the <see cref="RaftConfiguration"/> has reached or decided.</summary>
internal static class Quorum
{
    /// <summary>The outcome of an election so far.</summary>
    public enum Outcome
    {
        Pending,
        Won,
        Lost,
    }

    /// <summary>The largest value that a quorum has reached; without voters <see cref="long.MaxValue"/>.</summary>
    public static long Reached<TSource>(
        RaftConfiguration configuration, TSource source, Func<TSource, MemberId, long> valueOf)
    {
        var reached = configuration.Voters.IsEmpty ? long.MaxValue : long.MinValue;
        foreach (var voter in configuration.Voters)
        {
            var value = valueOf(source, voter);
            var isHigher = value > reached && configuration.IsQuorum(
                (source, valueOf, value), static (bar, id) => bar.valueOf(bar.source, id) >= bar.value);
            reached = isHigher ? value : reached;
        }

        return reached;
    }

    public static Outcome Tally(RaftConfiguration configuration, IReadOnlyDictionary<MemberId, bool> votes)
        => configuration.IsQuorum(id => votes.GetValueOrDefault(id, false)) ? Outcome.Won
            : configuration.IsQuorum(id => votes.GetValueOrDefault(id, true)) ? Outcome.Pending
            : Outcome.Lost;
}
