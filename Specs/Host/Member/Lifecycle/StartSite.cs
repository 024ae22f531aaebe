using System.Collections.Immutable;
using ActorEtcd.Host.Member.Lifecycle;
using ActorEtcd.Host.Member.Transport;
using ActorEtcd.Members;

namespace ActorEtcd.Specs.Host.Member.Lifecycle;

/// <summary>
/// Two to five machines that reach each other and start by the product's decisions. It knows which history each
/// directory really has, and judges the decisions by that alone.
/// </summary>
internal sealed class StartSite(int seed, Random random, StartSite.Blindness blindness)
{
    private const string Token = "etcd-cluster";
    private const string DefaultUrl = "http://localhost:2380";

    private readonly Machine[] _machines =
        [.. Enumerable.Range(1, random.Next(2, 6)).Select(static n => new Machine(n))];

    private readonly bool _hasBackup = random.Next(2) == 0;

    /// <summary>The clusters that have served since the site was last torn down, with their last members.</summary>
    private readonly Dictionary<ulong, MemberTable> _backedUp = [];

    /// <summary>Whether the machines start together, so that each decides before any of them listens.</summary>
    private bool _isSimultaneous;

    /// <summary>The evidence that is kept from the decision, as a planted bug.</summary>
    public enum Blindness
    {
        None,
        Callers,
        NearbyData,
        LonePeers,
        Backup,
        LatePeers,
    }

    public bool HasMistake { get; set; }

    public int Starts { get; private set; }

    public int Refusals { get; private set; }

    public List<string> Violations { get; } = [];

    private IEnumerable<Machine> Running => _machines.Where(static machine => machine.IsRunning);

    public void FoundTogether()
    {
        TearDown();
        StartAllWithCommonList();
    }

    public void Grow()
    {
        TearDown();
        Start(_machines[0].With([_machines[0]]));
        AddOthers();
    }

    public void RestoreOneAndGrow()
    {
        TearDown();
        Start(Restore(_machines[0]));
        RestartSome();
        AddOthers();
    }

    public void RestartSome()
    {
        Machine[] some = [.. Shuffled(Running).Take(random.Next(1, 6))];
        Array.ForEach(some, static machine => machine.IsRunning = false);
        Array.ForEach(Shuffled(some), Start);
    }

    public void ReplaceDisk() => Start(Shuffled(_machines)[0].Wipe().With(_machines, joins: true));

    /// <summary>It keeps its flags. With all peers down, nothing could tell it from a first start.</summary>
    public void WipeOne()
    {
        var victim = _machines[random.Next(2) * random.Next(_machines.Length)].Wipe();
        Array.ForEach(Shuffled(Running)[random.Next(1, _machines.Length)..], static peer => peer.IsRunning = false);
        Start(victim);
        Array.ForEach(Shuffled(_machines.Except(Running)), Start);
    }

    public void RunAloneFirst()
    {
        TearDown();
        bool hasDefaults = random.Next(2) == 0;
        foreach (var machine in Shuffled(_machines).Take(random.Next(1, 6)))
        {
            (machine.Self, machine.Data) = Lone(hasDefaults ? DefaultUrl : machine.Url, machine.Name);
        }

        _isSimultaneous = random.Next(2) == 0;
        StartAllWithCommonList();
        _isSimultaneous = false;
        Array.ForEach(Shuffled(_machines.Except(Running)), Start);
        RestartSome();
    }

    public void RestoreOneBesideOthers() => Start(Restore(Shuffled(_machines)[0].Wipe()));

    /// <summary>The new names move the default data directories.</summary>
    public void Rename()
    {
        History first = _machines[0].Data!;
        Array.ForEach(_machines, static machine => machine.Wipe().HasDataNearby = true);
        Array.ForEach(Shuffled(_machines), Start);
        Check(Running.All(machine => machine.Data == first), "a second history is served beside the data");
    }

    /// <summary>They keep their flags, and their backup stays.</summary>
    public void WipeAll()
    {
        Array.ForEach(_machines, static machine => machine.Wipe());
        Array.ForEach(_hasBackup ? Shuffled(_machines) : [], Start);
        Check(!Running.Any(HasQuorum), "a second history is served beside the backup");
    }

    private static (MemberId, History) Lone(string url, string name)
    {
        var urls = new Dictionary<string, ImmutableArray<string>> { [name] = [url] };
        var (self, table) = InitialCluster.MembersOf(urls, name, Token);
        return (self, new History(MemberTable.Of(table.ClusterId, [table.Find(self)! with { Name = name }])));
    }

    private static DirectoryState StateOf(Machine machine) => machine.Data is not { Table: var table }
        ? new(DirectoryCondition.Empty)
        : new(DirectoryCondition.Intact)
        {
            ClusterId = table.ClusterId,
            Self = machine.Self,
            Name = machine.Name,
            Known = table,
            HasEntries = true,
            SoleVoter = table.Members.Count == 1 ? new([], []) : null,
        };

    private Machine Restore(Machine machine)
    {
        var (self, restored) = Lone(machine.Url, name: string.Empty);
        (machine.Self, machine.Data) =
            (self, new History(restored.Table with { ClusterId = (ulong)random.NextInt64() }));
        return machine.With(random.Next(2) == 0 ? _machines : [machine]);
    }

    private void TearDown()
    {
        _backedUp.Clear();
        Array.ForEach(_machines, static machine => machine.Wipe());
    }

    private void StartAllWithCommonList() =>
        Array.ForEach(Shuffled(_machines), machine => Start(machine.With(_machines)));

    private void AddOthers()
    {
        for (int count = 2; count <= _machines.Length && _machines[0].Data is { } history; count++)
        {
            var added = _machines[count - 1];
            history.Put(new(new MemberId((ulong)random.NextInt64(1, long.MaxValue)), string.Empty, [added.Url], []));
            Start(added.With(_machines[..count], joins: true));
        }
    }

    private void Start(Machine machine)
    {
        Starts++;
        switch (Decide(machine))
        {
            case StartDecision.Bootstrap first:
                // Founders with the same list share one history, provided that it has no earlier entries.
                var shared = _machines.Select(static peer => peer.Data).FirstOrDefault(history =>
                    history?.Table.ClusterId == first.Members.ClusterId
                    && history.Table.Find(first.Self)?.Name.Length == 0);
                (machine.Self, machine.Data) = (first.Self, shared ?? new History(first.Members));
                break;
            case StartDecision.Join join:
                (machine.Self, machine.Data) = (join.Self, HistoryOf(join.Members));
                break;
            case StartDecision.Recover recover:
                (machine.Self, machine.Data) = (recover.Self, HistoryOf(recover.Members));
                break;
            case StartDecision.Refuse refuse:
                Refusals++;
                Check(HasMistake, $"{machine.Name} is refused without a mistake: {refuse.Reason}");
                return;
            default:
                break;
        }

        if (_isSimultaneous && blindness != Blindness.LatePeers && IsRefusedOnceListening(machine))
        {
            Refusals++;
            return;
        }

        machine.IsRunning = true;
        foreach (var peer in Running.Where(HasQuorum))
        {
            _backedUp[peer.Data!.Table.ClusterId] = peer.Data.Table;
            peer.Data!.Put(peer.Data.Table.Find(peer.Self)! with { Name = peer.Name });
        }

        Check(Running.DistinctBy(static peer => peer.Data).Count() == 1, $"{machine.Name} runs a second history");
    }

    private static StartupSettings SettingsOf(Machine machine) => new()
    {
        DataDirectory = "/data",
        Name = machine.Name,
        PeerUrls = [machine.Url],
        InitialCluster = machine.Listed.ToDictionary(
            static one => one.Name, static one => ImmutableArray.Create(one.Url)),
        IsJoining = machine.Joins,
        ExitIfBootstrapped = true,
        MatchAllMembers = true,
    };

    private PeerMemberList[] ResponsesFor(Machine machine) =>
    [
        .. from peer in Running
           where machine.Listed.Contains(peer) || machine.Data?.Lists(peer) == true
           let table = peer.Data!.Table
           where blindness != Blindness.LonePeers || table.Members.Count > 1
           select new PeerMemberList(table.ClusterId, [.. table.Members.Values], "3.7.0")
           {
               Url = peer.Url,
               HasLeader = HasQuorum(peer),
           },
    ];

    private bool IsRefusedOnceListening(Machine machine)
    {
        var (settings, state, restart) = (SettingsOf(machine), StateOf(machine), new StartDecision.Restart());
        return FirstHistoryCheck.MayHaveRivals(settings, state)
            && FirstHistoryCheck.Refusal(settings, state, restart, ResponsesFor(machine), default) is not null;
    }

    private StartDecision Decide(Machine machine)
    {
        var (settings, state) = (SettingsOf(machine), StateOf(machine));
        PeerMemberList[] responses = _isSimultaneous ? [] : ResponsesFor(machine);
        var evidence = new StartEvidence(machine.HasDataNearby && blindness != Blindness.NearbyData ? "/old" : null);
        var decision = StartDecider.Decide(settings, state, responses, evidence: evidence);
        bool isBackedUp = decision is StartDecision.Bootstrap first
            && _backedUp.Any(one => one.Key == first.Members.ClusterId || new History(one.Value).Lists(machine));
        isBackedUp &= _hasBackup && blindness != Blindness.Backup;
        evidence = evidence with { Backup = isBackedUp ? "url" : null };
        if (!FirstHistoryCheck.AwaitsCallers(settings, state, decision))
        {
            return StartDecider.Decide(settings, state, responses, evidence: evidence);
        }

        Check(state.Known?.Find(state.Self) is not { Name.Length: > 0 }, $"{machine.Name} waits at a restart");
        var caller = Running.FirstOrDefault(peer => peer.Data!.Lists(machine) && blindness != Blindness.Callers);
        var dial = caller is null ? null : new PeerCaller(caller.Data!.Table.ClusterId, caller.Self, null);
        return StartDecider.Decide(settings, state, responses, evidence: evidence with { Caller = dial });
    }

    private History HistoryOf(MemberTable table) =>
        Running.First(peer => peer.Data!.Table.ClusterId == table.ClusterId).Data!;

    private bool HasQuorum(Machine machine) =>
        2 * Running.Count(peer => peer.Data == machine.Data) > machine.Data!.Table.Members.Count;

    private Machine[] Shuffled(IEnumerable<Machine> machines)
    {
        Machine[] all = [.. machines];
        random.Shuffle(all);
        return all;
    }

    private void Check(bool holds, string violation)
    {
        if (!holds)
        {
            Violations.Add($"seed {seed}: {violation}");
        }
    }

    private sealed class History(MemberTable table)
    {
        public MemberTable Table { get; set; } = table;

        public void Put(ActorEtcd.Members.Member member) =>
            Table = Table with { Members = Table.Members.SetItem(member.Id, member) };

        public bool Lists(Machine machine) => Table.Members.Values.Any(member => member.PeerUrls.Contains(machine.Url));
    }

    private sealed class Machine(int number)
    {
        public string Name { get; } = $"m{number}";

        public string Url { get; } = $"http://m{number}.invalid:2380";

        /// <summary>Null while the data directory is empty.</summary>
        public History? Data { get; set; }

        public MemberId Self { get; set; }

        public bool HasDataNearby { get; set; }

        public bool IsRunning { get; set; }

        /// <summary>Those in its <c>--initial-cluster</c>.</summary>
        public Machine[] Listed { get; private set; } = [];

        public bool Joins { get; private set; }

        public Machine With(Machine[] listed, bool joins = false)
        {
            (Listed, Joins) = (listed, joins);
            return this;
        }

        public Machine Wipe()
        {
            (Data, IsRunning) = (null, false);
            return this;
        }
    }
}
