using System.Collections.Immutable;

namespace ActorEtcd.Log;

/// <summary>
/// The voters and learners. The configuration changes by one member at a time, so quorums of consecutive configurations intersect.
/// Invariant: both lists are sorted by id and disjoint.
/// </summary>
internal sealed record RaftConfiguration(ImmutableArray<MemberId> Voters, ImmutableArray<MemberId> Learners)
{
    public static readonly RaftConfiguration Empty = new([], []);

    /// <summary>Voters and learners, sorted.</summary>
    public ImmutableArray<MemberId> Members => [.. Voters.Concat(Learners).Distinct().Order()];

    /// <summary>None unless there are two voters with an arbiter.</summary>
    internal ArbiterEpoch Epoch { get; init; }

    public static RaftConfiguration OfVoters(params IEnumerable<MemberId> voters) => new([.. voters.Distinct().Order()], []);

    /// <summary>The quorum size for this number of voters.</summary>
    public static int Majority(int voters) => (voters / 2) + 1;

    /// <summary>Whether the members that meet the condition form a quorum. Only this decides that.</summary>
    /// <param name="state">Is passed to the condition, so that commits and reads allocate no closure.</param>
    /// <param name="counts">The condition.</param>
    internal bool IsQuorum<TState>(TState state, Func<TState, MemberId, bool> counts)
    {
        var counted = 0;
        foreach (var voter in Voters)
        {
            counted += counts(state, voter) ? 1 : 0;
        }

        return counted >= Majority(Voters.Length);
    }

    internal bool IsQuorum(Func<MemberId, bool> counts) => IsQuorum(counts, static (test, id) => test(id));

    public bool IsVoter(MemberId id) => Voters.Contains(id);

    public bool IsLearner(MemberId id) => !IsVoter(id) && Learners.Contains(id);

    public bool Contains(MemberId id) => IsVoter(id) || IsLearner(id);

    public bool IsSoleVoter(MemberId id) => Voters.Length == 1 && Voters[0] == id;

    public bool Equals(RaftConfiguration? other) =>
        other is not null && Voters.SequenceEqual(other.Voters) && Learners.SequenceEqual(other.Learners)
        && Epoch == other.Epoch;

    public override int GetHashCode()
    {
        var hash = new HashCode();
        foreach (var id in Voters)
        {
            hash.Add(id);
        }

        hash.Add(Learners.Length);
        return hash.ToHashCode();
    }

    public override string ToString()
        => Learners.IsEmpty ? $"({string.Join(' ', Voters)})" : $"({string.Join(' ', Voters)}) learners=({string.Join(' ', Learners)})";
}
