using ActorEtcd.Host.Member.Lifecycle;
using ActorEtcd.Host.Member.Transport;
using Xunit;
using static ActorEtcd.Specs.Host.Member.Lifecycle.ExampleCluster;
using ListedMember = ActorEtcd.Members.Member;

namespace ActorEtcd.Specs.Host.Member.Lifecycle;

/// <summary>
/// Member A founds a cluster and is wiped after every possible series of four membership changes. Any two members,
/// present or former, then respond without a leader, each with any list in which it once stood.
/// </summary>
public sealed class OldMemberListSpec
{
    private const int Changes = 4;

    private static readonly Case[] Cases =
    [
        .. from history in HistoriesFrom([[A]])
           let peers = PeersOf(history)
           from one in peers
           from other in peers
           where !one.Member.PeerUrls.SequenceEqual(other.Member.PeerUrls)
           select new Case(history, one, other),
    ];

    [Fact]
    public void Only_voter_whose_learner_joined_after_the_other_voters_had_left_is_refused()
    {
        // No former voter can have the writes that this learner has.
        var cases = Cases.Where(static it => it.IsCurrent(it.One)
            && it.History.Where(list => Lists(list, it.One.Member)).All(HasOneVoter));

        AssertAll(cases, static decision => decision is StartDecision.Refuse);
    }

    [Fact]
    public void Voter_whose_fellow_voter_responds_recovers_although_a_peer_has_missed_additions_and_promotions()
    {
        var cases = Cases.Where(static it => it.IsCurrent(it.One) && !it.One.Member.IsLearner
            && it.History[it.Other.Version].All(member => Lists(it.History[^1], member)));

        AssertAll(cases, static decision => decision is StartDecision.Recover);
    }

    [Fact]
    public void Start_in_either_order_of_the_responses_is_refused_or_not_alike() =>
        Assert.DoesNotContain(Cases, static it => it.Decisions().DistinctBy(static one => one.GetType()).Count() > 1);

    private static void AssertAll(IEnumerable<Case> cases, Func<StartDecision, bool> isExpected)
    {
        Assert.NotEmpty(cases);
        Assert.DoesNotContain(cases, it => !it.Decisions().All(isExpected));
    }

    private static IEnumerable<ListedMember[][]> HistoriesFrom(ListedMember[][] history) => history.Length > Changes
        ? [history]
        : NextLists(history[^1], new MemberId((ulong)history.Length))
            .SelectMany(list => HistoriesFrom([.. history, list]))
            .Prepend(history);

    private static IEnumerable<ListedMember[]> NextLists(ListedMember[] list, MemberId unused)
    {
        // A replacement takes the name and the address of its predecessor.
        var added = Enumerable.Range(1, Changes).Select(static number => Founder($"m{number}"))
            .First(free => list.All(member => member.Name != free.Name));
        yield return [.. list, added with { Id = unused }];
        yield return [.. list, added with { Id = unused, IsLearner = true }];
        foreach (var changed in list.Skip(1))
        {
            yield return [.. list.Where(member => member != changed)];
            if (changed.IsLearner)
            {
                yield return [.. list.Select(member => member == changed ? member with { IsLearner = false } : member)];
            }
        }

        // A forced start removes all others at once.
        if (list.Length > 2)
        {
            yield return [A];
        }
    }

    private static Peer[] PeersOf(ListedMember[][] history) =>
        [.. history.SelectMany(static (list, version) => list.Skip(1).Select(member => new Peer(member, version)))];

    private static bool Lists(ListedMember[] list, ListedMember member) => list.Any(listed => listed.Id == member.Id);

    private static bool HasOneVoter(ListedMember[] list) => list.Count(static member => !member.IsLearner) == 1;

    /// <param name="Member">As its own list has it.</param>
    /// <param name="Version">The place of that list in the history.</param>
    private sealed record Peer(ListedMember Member, int Version);

    private sealed record Case(ListedMember[][] History, Peer One, Peer Other)
    {
        public bool IsCurrent(Peer peer) => peer.Version == History.Length - 1;

        public StartDecision[] Decisions() => [Decide(One, Other), Decide(Other, One)];

        public override string ToString() =>
            $"{string.Join(" > ", History.Select(static list => string.Join(' ', list.Select(NameOf))))}; "
            + $"{NameOf(One.Member)} has list {One.Version}, {NameOf(Other.Member)} has list {Other.Version}";

        private static string NameOf(ListedMember member) =>
            member == A ? "A" : $"{(member.IsLearner ? 'L' : 'V')}{member.Id}";

        private StartDecision Decide(params Peer[] peers) =>
            StartDecider.Decide(Existing, new(DirectoryCondition.Empty), peers.Select(ResponseOf));

        private PeerMemberList ResponseOf(Peer peer) =>
            new(ClusterId, [.. History[peer.Version]], "3.7.0") { Url = peer.Member.PeerUrls[0] };
    }
}
