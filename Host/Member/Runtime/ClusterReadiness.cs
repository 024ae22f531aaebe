using System.Collections.Immutable;
using ActorEtcd.Host.Member.Transport;
using ActorEtcd.Log;
using ActorEtcd.Members;
using ActorEtcd.Raft.Arbiter;

namespace ActorEtcd.Host.Member.Runtime;

/// <summary>The result of a <see cref="ClusterSurvey"/>: which members are ready, and which can stop without a loss of quorum.</summary>
internal sealed class ClusterReadiness
{
    private readonly string? _unknownBecause;

    private ClusterReadiness(ImmutableArray<(ActorEtcd.Members.Member Member, string Problem)> members, string? unknownBecause)
    {
        Members = members;
        _unknownBecause = unknownBecause;
    }

    /// <summary>Every member with its problem, which is empty if it is ready. No members if the state of the cluster is unknown.</summary>
    public ImmutableArray<(ActorEtcd.Members.Member Member, string Problem)> Members { get; }

    /// <summary>See <see cref="MemberReadiness.Warning"/>.</summary>
    public ImmutableDictionary<MemberId, string> Warnings { get; private init; } = ImmutableDictionary<MemberId, string>.Empty;

    public int Voters => Members.Count(static entry => !entry.Member.IsLearner);

    public int ReadyVoters => Members.Count(static entry => !entry.Member.IsLearner && entry.Problem.Length == 0);

    /// <summary>How many more voters can fail before the quorum is lost.</summary>
    public int FailureTolerance =>
        Pair.State == Protection.Protected && ReadyVoters == Voters ? 1 : Math.Max(0, ReadyVoters - Quorum);

    /// <summary>The state of a pair with an arbiter, in the words of the member whose report decides it.</summary>
    public (Protection State, string Reason) Pair =>
        PairReports.OrderBy(static one => (!one.Report.IsHolder, one.Report.CanSparePeer)).ToArray() switch
        {
            [] => (Protection.Off, ""),
            [{ Report.IsHolder: true } holder, ..] => (Protection.Alone, Quote(holder)),
            [{ Report.CanSparePeer: false } blocked, ..] => (Protection.Unprotected, Quote(blocked)),
            [var only] => (Protection.Unprotected, $"only {NameOf(only.Member)} reports an open record"),
            [var first, ..] => (Protection.Protected, first.Report.Reason),
        };

    private ImmutableArray<(ActorEtcd.Members.Member Member, PairReadiness Report)> PairReports { get; init; } = [];

    private int Quorum => RaftConfiguration.Majority(Voters);

    public static ClusterReadiness Unknown(string reason) => new([], reason);

    public static ClusterReadiness Of(MemberTable table, IEnumerable<MemberReadiness> reports)
    {
        var byId = reports.ToDictionary(static report => new MemberId(report.Id));
        ActorEtcd.Members.Member[] readyVoters = [.. table.Voters.Where(voter => byId.GetValueOrDefault(voter.Id) is { IsReady: true })];
        return new([.. table.Members.Values.Select(member => (member, ProblemOf(member)))], unknownBecause: null)
        {
            Warnings = byId.ToImmutableDictionary(static report => report.Key, static report => report.Value.Warning),
            PairReports =
            [
                .. table.Voters
                    .Where(voter => table.Voters.Count() == 2 && byId.GetValueOrDefault(voter.Id)?.Pair is not null)
                    .Select(voter => (voter, byId[voter.Id].Pair!)),
            ],
        };

        string ProblemOf(ActorEtcd.Members.Member member)
        {
            if (byId.GetValueOrDefault(member.Id) is not { } report)
            {
                return "has just been added";
            }

            // Two followers that reach only the leader cannot elect its successor.
            var unreached = readyVoters.FirstOrDefault(voter => voter.Id != member.Id && !report.Peers.Contains(voter.Id.Value));
            return report.IsReady && unreached is not null ? $"is not connected to {NameOf(unreached)}" : report.Problem;
        }
    }

    /// <summary>Decides for the member with this hexadecimal id or name.</summary>
    public StopVerdict Judge(string idOrName)
    {
        if (_unknownBecause is not null)
        {
            return new(StopOutcome.Unsafe, Member: null, _unknownBecause);
        }

        var id = idOrName.TrimStart('0');
        var matches = Members.Select(static entry => entry.Member)
            .Where(member => member.Id.ToString().Equals(id, StringComparison.OrdinalIgnoreCase) || (member.Name.Length > 0 && member.Name == idOrName))
            .ToArray();
        return matches switch
        {
            [var member] => Judge(member),
            [] => new(StopOutcome.NoSuchMember, Member: null, "no member has this ID or name; see 'etcdctl member list'"),
            _ => new(StopOutcome.NoSuchMember, Member: null, "several members have this name; use the ID from 'etcdctl member list'"),
        };
    }

    /// <summary>Why the cluster would be less available with this learner as a voter; null if it would not.</summary>
    public string? ObstacleToPromoting(MemberId id)
    {
        var (learner, problem) = Members.FirstOrDefault(entry => entry.Member.Id == id);
        if (learner is null)
        {
            return _unknownBecause ?? "it is no longer a member";
        }

        if (Pair.State == Protection.Alone)
        {
            return "one member of the pair continues alone; bring the other one back, or remove it";
        }

        var voters = Members.Where(static entry => !entry.Member.IsLearner).ToArray();
        var isSlowest = HasWarning(id) && !voters.All(voter => HasWarning(voter.Member.Id));
        if (problem.Length > 0 || isSlowest)
        {
            return $"{NameOf(learner)} {(problem.Length > 0 ? problem : Warnings[id])}";
        }

        // The new quorum must not depend on the learner, except that a cluster of one has no other way to grow.
        var problems = voters.Where(static voter => voter.Problem.Length > 0)
            .Select(static voter => $"{NameOf(voter.Member)} {voter.Problem}");
        var promoted = voters.Select(static voter => voter.Member).Append(learner with { IsLearner = false });
        return ReadyVoters == Voters || promoted.HasQuorum(voter => voter.Id != id && IsReady(voter))
            ? null
            : $"{string.Join("; ", problems)}; repair or remove the voters that stay unready";
    }

    private bool IsReady(ActorEtcd.Members.Member member) => Members.Contains((member, ""));

    private bool HasWarning(MemberId id) => Warnings.GetValueOrDefault(id) is { Length: > 0 };

    private static string NameOf(ActorEtcd.Members.Member member) => member.Name.Length > 0 ? member.Name : member.Id.ToString();

    private static string Quote((ActorEtcd.Members.Member Member, PairReadiness Report) one) =>
        $"{NameOf(one.Member)} reports: {one.Report.Reason}";

    private StopVerdict JudgeInPair(ActorEtcd.Members.Member member)
    {
        var (state, reason) = Pair;
        var isPeerHolder = PairReports.Any(one =>
            one.Member.Id != member.Id && one.Report is { IsHolder: true, CanSparePeer: true });
        string[] problems =
        [
            .. state == Protection.Protected || isPeerHolder ? Array.Empty<string>() : [reason],
            .. Members.Where(static entry => !entry.Member.IsLearner && entry.Problem.Length > 0)
                .Where(entry => entry.Member.Id != member.Id)
                .Select(static entry => $"{NameOf(entry.Member)} {entry.Problem}"),
        ];
        return problems.Length == 0
            ? new(StopOutcome.Safe, member, $"the other member of the pair continues without {NameOf(member)}")
            : new(StopOutcome.Unsafe, member, $"the pair may need {NameOf(member)}: {string.Join("; ", problems)}");
    }

    private StopVerdict Judge(ActorEtcd.Members.Member member)
    {
        var name = NameOf(member);
        if (member.IsLearner)
        {
            return new(StopOutcome.Safe, member, $"{name} is a learner and not part of the quorum");
        }

        if (!PairReports.IsEmpty)
        {
            return JudgeInPair(member);
        }

        var all = Members.Select(static entry => entry.Member).ToArray();
        if (!all.HasQuorum(voter => voter.Id != member.Id))
        {
            return new(StopOutcome.Unsafe, member, $"the quorum needs every voter, so stopping {name} interrupts the service; run at least three voters to avoid that");
        }

        var others = Members.Where(entry => !entry.Member.IsLearner && entry.Member.Id != member.Id).ToArray();
        string[] problems = [.. others.Where(static entry => entry.Problem.Length > 0).Select(static entry => $"{NameOf(entry.Member)} {entry.Problem}")];
        var ready = others.Length - problems.Length;
        var count = $"without {name}, {ready} of {Voters} voters {(ready == 1 ? "is" : "are")} ready and the quorum is {Quorum}";
        return all.HasQuorum(voter => voter.Id != member.Id && IsReady(voter))
            ? new(StopOutcome.Safe, member, count)
            : new(StopOutcome.Unsafe, member, $"{count}: {string.Join("; ", problems)}");
    }
}
