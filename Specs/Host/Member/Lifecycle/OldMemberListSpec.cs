using ActorEtcd.Host.Member.Lifecycle;
using ActorEtcd.Host.Member.Transport;
using ActorEtcd.Members;
using Xunit;
using static ActorEtcd.Specs.Host.Member.Lifecycle.ExampleCluster;
using ListedMember = ActorEtcd.Members.Member;

namespace ActorEtcd.Specs.Host.Member.Lifecycle;

/// <summary>
/// Member A founds a cluster and is wiped after every possible series of four membership changes. Two peers then
/// respond without a leader: one with the present list, and a present or former member with any list that it had.
/// </summary>
public sealed class OldMemberListSpec
{
    private const int Changes = 4;

    private static readonly Case[] Cases =
    [
        .. from history in HistoriesFrom([[A]])
           let peers = PeersOf(history)
           from one in peers.Where(peer => peer.Version == history.Length - 1)
           from other in peers
           where !one.Member.PeerUrls.SequenceEqual(other.Member.PeerUrls)
           select new Case(history, one, other),
    ];

    [Fact]
    public void Only_voter_is_refused_whichever_old_list_responds_too()
    {
        var cases = Cases.Where(static it => it.Present.Voters.Count() == 1).ToArray();

        Assert.NotEmpty(cases);
        Assert.DoesNotContain(cases, static it => !it.Decisions().All(static one => one is StartDecision.Refuse));
    }

    // The responses are the same if the operator has gone back to that voter's copy, and it has later writes.
    [Fact]
    public void Start_beside_a_former_voter_is_refused()
    {
        var cases = Cases.Where(static it => it.HasFormerVoter).ToArray();

        Assert.NotEmpty(cases);
        Assert.DoesNotContain(cases, static it => !it.Decisions().All(static one => one is StartDecision.Refuse));
    }

    [Fact]
    public void One_of_several_voters_recovers_with_the_present_list_whichever_other_old_one_responds_too()
    {
        var cases = Cases.Where(static it => it.Present.Voters.Count() > 1 && !it.HasFormerVoter).ToArray();

        Assert.NotEmpty(cases);
        Assert.DoesNotContain(cases, static it => !it.Decisions().All(one => one is StartDecision.Recover recover
            && recover.Members.Members.SequenceEqual(it.Present.Members)
            && recover.Members.Removed.SetEquals(it.Present.Removed)));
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

    /// <param name="Member">As its own list has it.</param>
    /// <param name="Version">The place of that list in the history.</param>
    private sealed record Peer(ListedMember Member, int Version);

    private sealed record Case(ListedMember[][] History, Peer One, Peer Other)
    {
        public MemberTable Present => TableAt(History.Length - 1);

        public bool HasFormerVoter => !Other.Member.IsLearner && Present.IsRemoved(Other.Member.Id);

        public StartDecision[] Decisions() => [Decide(One, Other), Decide(Other, One)];

        public override string ToString() =>
            $"{string.Join(" > ", History.Select(static list => string.Join(' ', list.Select(NameOf))))}; "
            + $"{NameOf(One.Member)} has list {One.Version}, {NameOf(Other.Member)} has list {Other.Version}";

        private static string NameOf(ListedMember member) =>
            member == A ? "A" : $"{(member.IsLearner ? 'L' : 'V')}{member.Id}";

        private static IEnumerable<MemberId> IdsOf(ListedMember[] list) => list.Select(static member => member.Id);

        private StartDecision Decide(params Peer[] peers) =>
            StartDecider.Decide(Existing, new(DirectoryCondition.Empty), peers.Select(ResponseOf));

        private PeerMemberList ResponseOf(Peer peer) => new(ClusterId, [.. History[peer.Version]], "3.7.0")
        {
            Url = peer.Member.PeerUrls[0],
            Removed = TableAt(peer.Version).Removed,
        };

        private MemberTable TableAt(int version) => MemberTable.Of(ClusterId, History[version]) with
        {
            Removed = [.. History[..version].SelectMany(IdsOf).Except(IdsOf(History[version]))],
        };
    }
}
