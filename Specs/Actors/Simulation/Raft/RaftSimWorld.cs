using System.Collections.Immutable;
using System.Runtime.CompilerServices;
using ActorEtcd.Log;
using ActorEtcd.Members;
using ActorEtcd.Nodes;
using ActorEtcd.Raft;
using ActorEtcd.Raft.Arbiter;

namespace ActorEtcd.Specs.Actors.Simulation.Raft;

/// <summary>
/// A whole cluster in one thread: one queue of events in virtual time, one source of randomness. The same
/// settings give the same run, event by event.
/// </summary>
internal sealed class RaftSimWorld
{
    private const long StepsMax = 3_000_000;

    // Steps bring requests and requests bring steps, which among five quick members can feed itself. Clients stop here, so that only
    // Raft's own messages reach the limit above.
    private const long LoadedStepsMax = StepsMax * 2 / 3;

    private const int NoMember = -1;

    private readonly PriorityQueue<SimEvent, (TimeSpan At, long Number)> _events = new();
    private readonly HashSet<(int From, int To)> _cut = [];
    private readonly TimeSpan[] _pausedUntil;
    private readonly List<string> _trace = [];
    private long _number;
    private long _payload;
    private long _networkEpoch;
    private bool _isHealed;
    private (TimeSpan Until, Action Then)? _suspension;

    public RaftSimWorld(RaftSimSettings settings)
    {
        Settings = settings;
        Random = new Random(settings.Seed);
        Bootstrap = InitialLog.EntriesOf(Enumerable.Range(1, settings.Members).Select(static number =>
            new Member(new MemberId((ulong)number), string.Empty, [], [])));
        Invariants = new RaftSimInvariants(this);
        Members = [.. Enumerable.Range(0, settings.Members + settings.Spares).Select(number => new RaftSimMember(this, number))];
        InitialGroup = RaftConfiguration.OfVoters(Members.Take(settings.Members).Select(static member => member.Id));
        Changes = new RaftSimChanges(this);
        Operator = new RaftSimOperator(this);
        Probes = new RaftSimProbes(this);
        Pair = settings.HasArbiter ? new RaftSimPair(this) : null;
        _pausedUntil = new TimeSpan[Members.Count];
    }

    public RaftSimSettings Settings { get; }

    public Random Random { get; }

    /// <summary>What the logs of the initial members begin with.</summary>
    public ImmutableArray<LogEntry> Bootstrap { get; }

    public IReadOnlyList<RaftSimMember> Members { get; }

    public RaftSimInvariants Invariants { get; }

    public RaftConfiguration InitialGroup { get; }

    public RaftSimOperator Operator { get; }

    public RaftSimProbes Probes { get; }

    /// <summary>Null in a run without an arbiter.</summary>
    public RaftSimPair? Pair { get; }

    /// <summary>The directions in which no message arrives.</summary>
    public ISet<(int From, int To)> Cuts => _cut;

    /// <summary>Links that hold their messages until a time, as TCP does while it retransmits.</summary>
    public Dictionary<(int From, int To), TimeSpan> StalledUntil { get; } = [];

    /// <summary>How long a message from one member to another is held, if it is sent now.</summary>
    public Func<int, int, TimeSpan>? Hold { get; set; }

    /// <summary>Added to the delay of every message.</summary>
    public TimeSpan Latency { get; set; }

    public TimeSpan Now { get; private set; }

    public bool IsAnyPaused => _pausedUntil.Max() >= Now;

    public long Steps { get; private set; }

    /// <summary>False if the run ended where <see cref="RaftSimOperator.IsProgressPromised"/> does not hold.</summary>
    public bool HasProvedProgress { get; private set; }

    /// <summary>The number of lost logs recovered from peers.</summary>
    public int LogsRecovered { get; set; }

    public RaftSimChanges Changes { get; }

    /// <summary>Faults for a while, then healing, then proof of progress.</summary>
    public void Run()
    {
        foreach (var member in Members.Take(Settings.Members))
        {
            member.Start();
        }

        try
        {
            RunUntil(Settings.FaultTime, Pair is null ? Interfere : Pair.Faults.Interfere);
            Heal();
            Pair?.Faults.End();
            ProveProgress();
        }
        catch (InvariantViolatedException violation)
        {
            // Adds the seed and the last faults.
            Check(condition: false, violation.ToString());
        }
    }

    /// <summary>Lets time pass without random faults or requests.</summary>
    public void RunFor(TimeSpan time) => RunUntil(Now + time, null);

    /// <summary>Formats the message only on failure, because the invariants are checked at every step.</summary>
    public void Check(bool condition, [InterpolatedStringHandlerArgument(nameof(condition))] ref InvariantMessage message) => Check(condition, message.ToString());

    public void Check(bool condition, string message)
    {
        if (!condition)
        {
            throw new RaftSimFailedException($"{message}\n{Settings}\nat {Now} after {Steps} steps; last faults:\n"
                + string.Join('\n', _trace.TakeLast(80)) + $"\n{Describe()}");
        }
    }

    /// <summary>Something happens at a member later, unless it crashes before.</summary>
    public void After(TimeSpan delay, int member, Action action)
    {
        _events.Enqueue(new SimEvent(member, Members[member].RunNumber, action), (Now + delay, ++_number));
    }

    /// <summary>Something happens later, outside the members.</summary>
    public void After(TimeSpan delay, Action action) =>
        _events.Enqueue(new SimEvent(NoMember, RunNumber: -1, action), (Now + delay, ++_number));

    public void Send(int from, PeerMessage message)
    {
        var to = (int)message.To.Value - 1;
        Send(from, to, () => Members[to].Receive(message));
    }

    public void Send(int from, int to, Action receive)
    {
        if (_cut.Contains((from, to)) || (!_isHealed && Random.NextDouble() < Settings.LossRate))
        {
            return;
        }

        var copies = !_isHealed && Random.NextDouble() < Settings.DuplicateRate ? 2 : 1;
        var epoch = _networkEpoch;
        if (Hold is not null && StalledUntil.GetValueOrDefault((from, to)) <= Now)
        {
            StalledUntil[(from, to)] = Now + Hold(from, to);
        }

        for (var copy = 0; copy < copies; copy++)
        {
            var (due, resumed) = (Now + Latency + Delay(), StalledUntil.GetValueOrDefault((from, to)));
            _events.Enqueue(new SimEvent(to, RunNumber: -1, Arrive), (due > resumed ? due : resumed, ++_number));
        }

        void Arrive()
        {
            if (epoch == _networkEpoch)
            {
                receive();
            }
        }
    }

    /// <summary>No message that is under way arrives.</summary>
    public void DropMessages() => _networkEpoch++;

    /// <summary>Every running member is reachable for a while.</summary>
    public void SuspendFaults(TimeSpan time, Action then)
    {
        _suspension = (Now + time, then);
        _isHealed = true;
        _cut.Clear();
    }

    public void Pause(int member, TimeSpan pause)
    {
        Trace($"pause {member + 1} for {pause}");
        _pausedUntil[member] = Now + pause > _pausedUntil[member] ? Now + pause : _pausedUntil[member];
    }

    public TimeSpan DiskLatency() =>
        !_isHealed && Random.NextDouble() < Settings.DiskStallRate
            ? TimeSpan.FromMilliseconds(Random.Next(1000, 8000))
            : Settings.DiskLatencyMax * (_isHealed ? 0.1 : Random.NextDouble());

    public TimeSpan ApplyLatency() => TimeSpan.FromMilliseconds(Random.Next(3));

    public TimeSpan FetchLatency() => TimeSpan.FromMilliseconds(Random.Next(_isHealed ? 50 : 1500));

    public bool FetchFails() => Random.Next(4) == 0 && !_isHealed;

    private TimeSpan Delay() =>
        Settings.DelayMax * (_isHealed ? 0.05 : Random.NextDouble()) + TimeSpan.FromMilliseconds(0.1);

    private void RunUntil(TimeSpan end, Action? interfere)
    {
        var nextFault = Now + (Settings.FaultInterval * Random.NextDouble());
        while (true)
        {
            var isEvent = _events.TryPeek(out _, out var priority) && priority.At <= end;
            if (!isEvent && (interfere is null || nextFault > end))
            {
                break;
            }

            if (interfere is not null && (!isEvent || priority.At >= nextFault))
            {
                Now = nextFault;
                interfere();
                nextFault = Now + TimeSpan.FromTicks(1) + (Settings.FaultInterval * Random.NextDouble() * 2);
                continue;
            }

            var next = _events.Dequeue();
            Now = priority.At;
            Dispatch(next);
            if (interfere is not null && Steps < LoadedStepsMax && Random.Next(12) == 0)
            {
                Use();
            }
        }

        Now = end;
    }

    private void Dispatch(SimEvent next)
    {
        if (next.Member == NoMember)
        {
            next.Action();
            return;
        }

        var member = Members[next.Member];
        if (!member.IsUp || (next.RunNumber >= 0 && next.RunNumber != member.RunNumber))
        {
            return;
        }

        if (_pausedUntil[next.Member] > Now)
        {
            // If the pause is extended, the event keeps its place, as it would in a mailbox.
            var place = next.Place ?? ++_number;
            _events.Enqueue(next with { Place = place }, (_pausedUntil[next.Member], place));
            return;
        }

        Steps++;
        Check(Steps < StepsMax, "messages beget messages without end");
        next.Action();
    }

    private void Use()
    {
        var member = Members[Random.Next(Members.Count)];
        switch (Random.Next(12))
        {
            case < 7:
                member.Propose(++_payload);
                break;
            case < 11:
                member.Read();
                break;
            default:
                member.Propose(++_payload);
                member.Propose(++_payload);
                member.Propose(++_payload);
                break;
        }
    }

    private void Interfere()
    {
        if (_suspension is { } suspension)
        {
            if (Now < suspension.Until)
            {
                return;
            }

            (_suspension, _isHealed) = (null, false);
            suspension.Then();
        }

        var member = Random.Next(Members.Count);
        if (Settings.MistakePercent > 0 && Random.Next(100) < Settings.MistakePercent)
        {
            Operator.Act();
            return;
        }

        if (Settings.LosePercent > 0 && Random.Next(100) < Settings.LosePercent)
        {
            if (!Members.Any(static each => each.HasLostLog))
            {
                Trace($"log of {member + 1} is lost");
                Members[member].LoseLog();
            }

            StartAll();
            return;
        }

        if (Random.Next(100) < Settings.ChangePercent)
        {
            Changes.Request();
            return;
        }

        switch (Random.Next(10))
        {
            case 0 or 1:
                Trace($"crash {member + 1}");
                Crash(member);
                break;
            case 2 when Random.Next(3) == 0:
                Trace("crash all");
                for (var each = 0; each < Members.Count; each++)
                {
                    Crash(each);
                }

                break;
            case 2 or 3:
                StartAll();
                break;
            case 4:
                Partition();
                break;
            case 5:
                CutOneWay(member);
                break;
            case 6:
                Pause(member, TimeSpan.FromMilliseconds(Random.Next(50, 4000)));
                break;
            case 7:
                Trace($"transfer from {member + 1}");
                Members[member].Transfer(Random.Next(2) == 0 ? MemberId.None : Members[Random.Next(Members.Count)].Id);
                break;
            default:
                Trace("heal the network");
                _cut.Clear();
                break;
        }
    }

    private void Crash(int member)
    {
        if (Members[member].IsUp)
        {
            Members[member].Crash();
        }
    }

    public void StartAll()
    {
        foreach (var member in Members)
        {
            if (!member.IsUp && member.IsInGroup)
            {
                Trace($"start {member.Id}");
                member.Start();
            }
        }
    }

    private void Partition()
    {
        var side = Members.Select(_ => Random.Next(2)).ToArray();
        Trace($"partition {string.Join(string.Empty, side)}");
        _cut.Clear();
        for (var from = 0; from < side.Length; from++)
        {
            for (var to = 0; to < side.Length; to++)
            {
                if (side[from] != side[to])
                {
                    _cut.Add((from, to));
                }
            }
        }
    }

    private void CutOneWay(int member)
    {
        var isInbound = Random.Next(2) == 0;
        Trace($"cut {(isInbound ? "towards" : "from")} {member + 1}");
        for (var other = 0; other < Members.Count; other++)
        {
            if (Random.Next(3) != 0)
            {
                _cut.Add(isInbound ? (other, member) : (member, other));
            }
        }
    }

    private void Heal()
    {
        Trace("heal");
        Members.FirstOrDefault(static member => member.IsGivenUp)?.LoseLog();
        _isHealed = true;
        _cut.Clear();
        StartAll();
    }

    /// <summary>Checks that without faults a stable leader emerges, all proposals are applied everywhere and all reads complete.</summary>
    private void ProveProgress()
    {
        RunUntil(Now + TimeSpan.FromSeconds(20), null);
        if (!Operator.IsProgressPromised || Pair is { MustWait: true })
        {
            return;
        }

        Changes.StopRemoved();
        RunUntil(Now + TimeSpan.FromSeconds(10), null);
        _suspension?.Then();
        HasProvedProgress = true;
        var leaders = Members.Where(member => member.State?.Role == RaftRole.Leader).ToArray();
        Check(leaders.Length == 1, $"{leaders.Length} leaders 20 s after healing");
        Check(
            Settings.Bug != RaftSimBug.None || !Members.Any(static member => member.HasLostLog),
            "a member is without its log 30 s after healing");
        Pair?.CheckHealed();
        var term = leaders[0].State!.Term;
        var group = leaders[0].State!.Configuration;
        var members = Members.Where(member => group.Contains(member.Id) && !member.NeverStarts).ToArray();
        var payloads = new List<long>();
        var completed = members.Select(member => member.ReadsCompleted).ToArray();
        foreach (var member in members)
        {
            payloads.Add(++_payload);
            member.Propose(_payload);
            member.Read();
        }

        RunUntil(Now + TimeSpan.FromSeconds(5), null);
        foreach (var payload in payloads)
        {
            Check(Invariants.IsApplied(payload), $"proposal {payload} is not applied 5 s after a quiet start");
        }

        if (Pair is not null && members.Any(static member => member.HasPendingChange))
        {
            // The leader has just begun the epoch that is due every minute.
            RunFor(TimeSpan.FromSeconds(1));
        }

        for (var number = 0; number < members.Length; number++)
        {
            var state = members[number].State!;
            Check(members[number].ReadsCompleted > completed[number], $"the read of member {members[number].Id} did not complete");
            Check(state.Term == term, $"term {term} became {state.Term} without any fault");
            Check(
                members[number].Applied == leaders[0].State!.Log.LastIndex,
                $"member {members[number].Id} applied {members[number].Applied} of {leaders[0].State!.Log.LastIndex}");
        }
    }

    public void Trace(string text) => _trace.Add($"{Now} {text}");

    private string Describe() => string.Join('\n', Members.Where(static member => member.IsInGroup).Select(member => member.State is not { } s
        ? $"{member.Id}: down"
        : $"{member.Id}: {s.Role} term {s.Term} vote {s.Vote} leader {s.Leader} base {s.Log.BaseIndex} last {s.Log.LastIndex} "
          + $"commit {s.Log.CommitIndex} durable {s.Log.DurableIndex} applied {s.Log.AppliedIndex}/{s.Log.ApplyingIndex} "
          + $"group {s.Configuration} lost {member.HasLostLog} recovering {s.Recovery is not null} floor {s.Recovery?.Floor} "
          + (Pair is null ? "" : $"epoch {s.Pair.Epoch} store {member.Store} {PairStatus.Of(s).Reason} ")
          + $"install {s.Install?.Manifest.Index}/{s.Install?.IsInstalling} " + string.Join(' ', (s.Leading?.Members ?? [])
              .Select(p => $"[{p.Id} {p.State} match {p.Match} next {p.Next} out {p.InFlightAppends}]"))));

    private sealed record SimEvent(int Member, int RunNumber, Action Action, long? Place = null);
}
