using System.Collections.Immutable;
using ActorEtcd.Host.Member.Hosting.Formation;
using Xunit;

namespace ActorEtcd.Specs.Host.Member.Hosting.Formation;

/// <summary>
/// Two deployments that share a store, with the real decision and a model of Akka. Each round is a second. Requests
/// take until the instance's next turn, so that they race. The model downs nothing that still runs.
/// </summary>
internal sealed class FormationHistory
{
    private const int Patience = 20;

    /// <summary>How long a node takes to notice that a peer has stopped.</summary>
    private const int PeerTimeout = 3;

    /// <summary>How long an instance that has joined waits after a request has failed.</summary>
    private const int RetryPause = 5;

    private readonly Random _random;
    private readonly List<Slot> _slots;
    private readonly ImmutableHashSet<MemberId> _voters;
    private readonly bool _keepsAddresses;
    private readonly Dictionary<AkkaCluster, int> _lastRun = [];
    private Dictionary<string, InstanceEntry> _store = [];
    private Dictionary<string, InstanceEntry> _backup = [];
    private long _revision;
    private int _now;
    private int _starts;
    private int _fullUntil;
    private int _outageUntil;
    private int _faultAt;

    public FormationHistory(int seed)
    {
        _random = new Random(seed);
        var voters = new[] { 0, 0, 1, 3, 3, 5 }[_random.Next(6)];
        var (size, joining) = (Math.Max(voters, _random.Next(2, 6)), (Joining)_random.Next(3));
        _keepsAddresses = _random.Next(2) == 0;
        _voters = [.. Enumerable.Range(1, voters).Select(static id => new MemberId((ulong)id))];
        _slots =
        [
            .. Enumerable.Range(0, size).Select(index =>
                new Slot("shop", index, joining, index < voters ? new MemberId((ulong)index + 1) : MemberId.None)),
            .. Enumerable.Range(0, 2).Select(static index =>
                new Slot("other", index, Joining.SelfFirst, MemberId.None)),
        ];
    }

    private enum Joining
    {
        OneFirstSeed,
        SelfFirst,
        Bootstrap,
    }

    public int Yields { get; private set; }

    private IEnumerable<Slot> Running => _slots.Where(static slot => slot.Process is not null);

    private bool HasQuorum => _now >= _outageUntil
        && (_voters.IsEmpty || _slots.Count(slot => !slot.Voter.IsNone && IsConnected(slot)) > _voters.Count / 2);

    /// <summary>Any fault may happen for a while. Afterwards, each deployment must end up as one cluster.</summary>
    public void RunWithAllFaults()
    {
        for (var round = 0; round < 300; round++)
        {
            if (_random.Next(8) == 0)
            {
                InjectFault(_random.Next(12));
            }

            RunRound();
        }

        Settle();
    }

    /// <summary>A cluster that can use the store must not get a rival even for a moment, however new it is.</summary>
    public void RunWithRestartsAndBrokenLinks()
    {
        for (var round = 0; round < 300; round++)
        {
            // An instance whose entry was deleted for its silence is unprotected until its next step.
            var areAllListed = Running.All(IsListed);
            if (areAllListed && _random.Next(5) == 0)
            {
                InjectFault(_random.Next(6));
            }

            if (areAllListed && Running.FirstOrDefault(HasJoinedUnrecorded) is { } newest && _random.Next(4) == 0)
            {
                RestartAllBut(newest);
            }

            RunRound();
            var gated = Running.Where(static slot => slot.Joining != Joining.Bootstrap);
            var deployments = gated.GroupBy(static slot => slot.Deployment);
            Assert.All(deployments, static all => Assert.InRange(ClustersOf(all), 0, 1));
        }

        Settle();
    }

    private static int ClustersOf(IEnumerable<Slot> slots)
        => slots.Select(static slot => slot.Process!.Cluster).OfType<AkkaCluster>().Distinct().Count();

    private bool IsListed(Slot slot) => slot.Process!.Cluster is null || _store.ContainsKey(slot.Process.Entry.Key);

    private bool HasJoinedUnrecorded(Slot slot) => slot.Process is { Cluster: not null, HasSurvived: false }
        && _store.GetValueOrDefault(slot.Process.Entry.Key) is { Stage: InstanceStage.Waiting };

    /// <summary>The survivor is left as the only trace of its cluster, and its next step comes late.</summary>
    private void RestartAllBut(Slot survivor)
    {
        _faultAt = _now;
        survivor.Process!.NextStepAt = Math.Max(survivor.Process.NextStepAt, _now + RetryPause - 1);
        foreach (var slot in _slots.Where(slot => slot != survivor && slot.Deployment == survivor.Deployment))
        {
            Stop(slot);
            Start(slot);
        }

        survivor.Process.HasSurvived = true;
    }

    private bool IsConnected(Slot slot)
        => slot.Process is not null && _now >= slot.PausedUntil && _now >= slot.CutUntil;

    private bool HasRemoting(Slot slot) => IsConnected(slot) && _now >= slot.NoRemotingUntil;

    private void InjectFault(int fault)
    {
        var (victim, until) = (_slots[_random.Next(_slots.Count)], _now + _random.Next(1, 4 * Patience));
        var some = _slots.FindAll(slot => slot == victim || _random.Next(2) == 0);
        _faultAt = _now;
        switch (fault)
        {
            case 0 or 1: Stop(victim); break;
            case 2: some.ForEach(Stop); break;
            case 3: _slots.ForEach(Stop); break;
            case 4: StopGracefully(victim); break;
            case 5: some.ForEach(slot => slot.NoRemotingUntil = until); break;
            case 6: some.ForEach(slot => slot.PausedUntil = until); break;
            case 7: some.ForEach(slot => slot.CutUntil = until); break;
            case 8: _fullUntil = until; break;
            case 9: _outageUntil = until; break;
            case 10: _backup = new(_store); break;
            case 11: _store = new(_backup); break;
        }
    }

    private void Settle()
    {
        _slots.ForEach(static slot => (slot.PausedUntil, slot.CutUntil, slot.NoRemotingUntil) = (0, 0, 0));
        (_fullUntil, _outageUntil) = (0, 0);
        for (var round = 0; round < 20 * Patience; round++)
        {
            RunRound();
        }

        Assert.All(_slots, static slot => Assert.NotNull(slot.Process?.Cluster));
        Assert.All(_slots.GroupBy(static slot => slot.Deployment), static all => Assert.Equal(1, ClustersOf(all)));
        Assert.Equal(_slots.Select(static slot => slot.Process!.Entry.Key).Order(), _store.Keys.Order());
        var revision = _revision;
        RunRound();
        RunRound();
        Assert.Equal(revision, _revision);
    }

    private void RunRound()
    {
        _now++;
        foreach (var slot in _slots.OrderBy(_ => _random.Next()).ToList())
        {
            if (slot.Process is null && _random.Next(5) == 0)
            {
                Start(slot);
            }
            else if (slot.Process is { } process && _now >= slot.PausedUntil)
            {
                TakeTurn(slot, process);
            }
        }
    }

    private void Start(Slot slot)
    {
        var name = $"{slot.Deployment}-{slot.Index}#{++_starts}";
        var key = _keepsAddresses ? $"{slot.Deployment}-{slot.Index}" : name;
        var isFirstSeed = slot.Joining == Joining.SelfFirst || slot is { Joining: Joining.OneFirstSeed, Index: 0 };
        var entry = new InstanceEntry(key, name, [slot.Deployment], InstanceStage.Waiting) { Voter = slot.Voter };
        slot.Process = new Process(entry, new FormationDecision(isFirstSeed, Patience));
    }

    private void Stop(Slot slot)
    {
        slot.Process?.Cluster?.Members.Remove(slot.Process.Entry.Name);
        (slot.Process, slot.PausedUntil) = (null, 0);
    }

    private void StopGracefully(Slot slot)
    {
        if (IsConnected(slot) && HasQuorum)
        {
            _store.Remove(slot.Process!.Entry.Key);
        }

        Stop(slot);
    }

    private void TakeTurn(Slot slot, Process process)
    {
        var hasStore = IsConnected(slot) && HasQuorum;
        if (process.Cluster is not null)
        {
            _lastRun[process.Cluster] = _now;
        }

        if (process.Request is not null && !hasStore)
        {
            process.Decision.OnOutage();
            (process.Request, process.NextStepAt) = (null, process.Cluster is null ? _now : _now + RetryPause);
        }
        else if (process.Request is { } request && Commit(process, request) && request is FormationStep.Yield)
        {
            Yield(slot, process);
            return;
        }

        if (hasStore)
        {
            (process.Copy, process.CopyRevision) = ([.. _store.Values], _revision);
        }

        // An instance begins once its store has served.
        if (process.Copy is not null && _now >= process.NextStepAt)
        {
            process.DecidedAt = _now;
            process.Request = process.Decision.Next(ViewOf(slot, process), process.Copy, TimeSpan.FromSeconds(_now));
            var isImmediate = process.Request is not FormationStep.Yield && hasStore && _random.Next(2) == 0;
            if (process.Request is { } request && isImmediate)
            {
                Commit(process, request);
                process.Request = null;
            }

            Join(slot, process);
        }
    }

    private InstanceView ViewOf(Slot slot, Process process)
    {
        if (process.Cluster is not null && (HasRemoting(slot) || process.Members.Count == 0))
        {
            process.Members = [.. process.Cluster.Members];
        }

        var entry = process.Entry with
        {
            Stage = process.Cluster is null ? InstanceStage.Waiting
                : _now < process.UpAt ? InstanceStage.Joining : InstanceStage.Up,
            Seen = process.CopyRevision,
            Oldest = [.. process.Members.Take(3)],
            Size = process.Members.Count,
        };
        return new InstanceView(entry, [.. process.Members])
        {
            Voters = slot.Voter.IsNone ? [] : _voters,
            Peers = [.. _slots
                .Where(other => IsConnected(other) || (other.Process is null && _now < other.SeemsUpUntil))
                .Select(static other => other.Voter)],
        };
    }

    private void Join(Slot slot, Process process)
    {
        if (process.Cluster is not null || !process.MayJoin || _random.Next(2) == 0)
        {
            return;
        }

        var contact = Running
            .Where(other => other.Deployment == slot.Deployment && HasRemoting(other) && HasRemoting(slot))
            .OrderBy(_ => _random.Next()).FirstOrDefault(static other => other.Process!.Cluster is not null);
        var mayForm = process.Decision.HasClaimed || slot.Joining == Joining.Bootstrap;
        process.Cluster = contact?.Process!.Cluster ?? (mayForm ? new AkkaCluster(slot.Deployment) : null);
        process.Cluster?.Members.Add(process.Entry.Name);
        process.UpAt = _now + _random.Next(4);
    }

    private bool Commit(Process process, FormationStep request)
    {
        var isCurrent = _store.Values.All(entry => entry.ModRevision <= process.CopyRevision);
        switch (request)
        {
            case FormationStep.Delete { Entry: var gone }:
                return _store.GetValueOrDefault(gone.Key)?.ModRevision == gone.ModRevision && _store.Remove(gone.Key);
            case FormationStep.Claim claim when _now < _fullUntil || (isCurrent && Put(claim.Entry)):
                process.Decision.OnClaimed();
                process.MayJoin = true;
                return true;
            case FormationStep.Write write:
                process.MayJoin = true;
                return Put(write.Entry);
            case FormationStep.Yield loss:
                return isCurrent && _store.ContainsKey(loss.Winner.Key) && Put(loss.Entry);
            default:
                return false;
        }
    }

    private bool Put(InstanceEntry entry)
    {
        if (_now < _fullUntil)
        {
            return false;
        }

        _revision++;
        _store[entry.Key] = InstanceEntry.Parse(entry.Key, entry.ToText()) with
        {
            CreateRevision = _store.GetValueOrDefault(entry.Key)?.CreateRevision ?? _revision,
            ModRevision = _revision,
        };
        return true;
    }

    // No instance can know whether the other cluster has crashed since its last response.
    private void Yield(Slot slot, Process process)
    {
        var hasRival = _lastRun.Any(other => other.Key != process.Cluster && other.Key.Deployment == slot.Deployment
            && process.DecidedAt - other.Value <= FormationDecision.ResponseGapMax.TotalSeconds);
        Assert.True(hasRival, $"{process.Entry.Name} has stopped a lone cluster at {_now} s");
        Yields++;
        Stop(slot);
        slot.SeemsUpUntil = _now + PeerTimeout;
        var isFaultUnnoticed = process.DecidedAt - _faultAt <= PeerTimeout;
        Assert.True(HasQuorum || isFaultUnnoticed, $"{process.Entry.Name} has taken the quorum at {_now} s");
    }

    private sealed class AkkaCluster(string deployment)
    {
        public string Deployment => deployment;

        /// <summary>Oldest first.</summary>
        public List<string> Members { get; } = [];
    }

    private sealed record Slot(string Deployment, int Index, Joining Joining, MemberId Voter)
    {
        public Process? Process { get; set; }

        public int PausedUntil { get; set; }

        public int CutUntil { get; set; }

        public int SeemsUpUntil { get; set; }

        public int NoRemotingUntil { get; set; }
    }

    private sealed class Process(InstanceEntry entry, FormationDecision decision)
    {
        public InstanceEntry Entry => entry;

        public FormationDecision Decision => decision;

        public AkkaCluster? Cluster { get; set; }

        public List<string> Members { get; set; } = [];

        public List<InstanceEntry>? Copy { get; set; }

        public long CopyRevision { get; set; }

        public FormationStep? Request { get; set; }

        public int DecidedAt { get; set; }

        public int NextStepAt { get; set; }

        public bool MayJoin { get; set; }

        public int UpAt { get; set; }

        public bool HasSurvived { get; set; }
    }
}
