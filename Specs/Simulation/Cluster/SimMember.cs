using System.Globalization;
using System.Reflection;
using ActorEtcd.Client;
using ActorEtcd.Host.Client.Dialing;
using ActorEtcd.Host.Member.Lifecycle;
using ActorEtcd.Host.Member.Runtime.Launching;
using ActorEtcd.Members;
using ActorEtcd.Nodes;
using ActorEtcd.Persistence.DataDir;
using ActorEtcd.Persistence.Journal;
using ActorEtcd.Persistence.Serialization;
using ActorEtcd.Raft;
using ActorEtcd.Raft.Serving;
using ActorEtcd.Raft.Shell;
using Akka.Actor;

namespace ActorEtcd.Specs.Simulation.Cluster;

/// <summary>A member: the product's actors in their own actor system, with a disk that survives restarts.</summary>
internal sealed class SimMember
{
    public static readonly TimeSpan Heartbeat = TimeSpan.FromMilliseconds(100);
    public static readonly TimeSpan ElectionTimeout = TimeSpan.FromMilliseconds(1000);

    // Not public in Akka; what is inside is read only, except to plant a bug.
    private static readonly PropertyInfo ActorOfCell =
        typeof(ActorCell).GetProperty("Actor", BindingFlags.Instance | BindingFlags.NonPublic | BindingFlags.Public)!;

    [ThreadStatic]
    private static SimMember? ThreadStarting;

    [ThreadStatic]
    private static SimMember? ThreadCompleting;

    private readonly List<Action> _whenDown = [];
    private readonly List<ActorRefWithCell> _actors = [];
    private readonly SimStartup _startup;
    private LocalActorRef? _raft;
    private bool _isRecovering;
    private long _steps;

    public SimMember(SimWorld world, int number, SimMember? original = null)
    {
        World = world;
        Number = number;
        Original = original;
        PeerUrl = FirstPeerUrl;
        Id = original?.Id ?? ClusterIdentity.MemberId([PeerUrl], SimStartup.Token);
        _startup = new SimStartup(world, this);
        Address = new MemberAddresses("akka.etcd").Of(Id);
        Disk = new SimDisk(world, this);
        Applying = new SimStage(this);
        HeapBytes = world.Settings.HeapBytes * (2 + (number % 3)) / 2;
        WindowBytes = world.Settings.WindowBytes * (2 + (number % 3)) / 2;
        RequestBytesMax = world.Settings.RequestBytesMax;
        IsInGroup = number < world.Settings.Members;
        IsJoining = original?.IsJoining ?? !IsInGroup;
        ClockRate = 1 + (world.Settings.ClockDrift * ((world.Random.NextDouble() * 2) - 1));
        if (world.Settings.ClockDrift > 0)
        {
            world.Count(SimFault.ClockRate);
        }
    }

    /// <summary>The member whose system is being made on this thread.</summary>
    public static SimMember Starting => ThreadStarting!;

    /// <summary>The member that has its turn on this thread.</summary>
    public static SimMember Completing
    {
        get => ThreadCompleting!;
        set => ThreadCompleting = value;
    }

    public SimWorld World { get; }

    public int Number { get; }

    /// <summary>For a clone, the member from whose disk it was copied.</summary>
    public SimMember? Original { get; }

    public MemberId Id { get; }

    public Address Address { get; }

    public SimDisk Disk { get; }

    /// <summary>The CPU of its apply actor.</summary>
    public SimStage Applying { get; }

    /// <summary>For its next start.</summary>
    public long HeapBytes { get; set; }

    /// <inheritdoc cref="SimSettings.WindowBytes"/>
    public long? WindowBytes { get; }

    /// <summary>For its next start.</summary>
    public int RequestBytesMax { get; set; }

    /// <summary>Those of the latest run.</summary>
    public EtcdSettings NodeSettings { get; private set; } = null!;

    /// <summary>Those of the latest run.</summary>
    public SimSegmentFiles Segments { get; private set; } = null!;

    /// <summary>That of the latest run.</summary>
    public MemberLaunch Launch { get; private set; } = null!;

    /// <summary>That of the latest run.</summary>
    public SimHost Host { get; private set; } = null!;

    /// <summary>Those of the latest run.</summary>
    public SimListeners Listeners { get; private set; } = null!;

    /// <summary>That of the latest run.</summary>
    public SimShutdown Shutdown { get; private set; } = null!;

    public bool IsStopping => IsUp && Shutdown.HasBegun;

    /// <summary>The actors that run now, by their paths below <c>/user</c>.</summary>
    public IEnumerable<(string Name, object Actor)> Actors =>
        from actor in _actors
        let instance = actor.Underlying is ActorCell cell ? ActorOfCell.GetValue(cell) : null
        where instance is not null
        select (string.Join('/', actor.Path.Elements.Skip(1)), instance);

    /// <summary>The messages that wait for its actors.</summary>
    public IEnumerable<(string Name, object Message)> Mail =>
        from actor in _actors
        let queue = (actor.Underlying as ActorCell)?.Mailbox?.MessageQueue as SimMessageQueue
        from message in queue?.Messages ?? []
        select (actor.Path.Name, message);

    /// <summary>The member list that it reports to a starting peer.</summary>
    public MemberTable Known { get; private set; } = MemberTable.Of(0, []);

    public string Name => Original?.Name ?? $"m{(Number + 1).ToString(CultureInfo.InvariantCulture)}";

    public int RunNumber { get; private set; }

    public ActorSystem? System { get; private set; }

    public bool IsUp => System is not null;

    public bool WasStarted => RunNumber > 0;

    public TimeSpan StartedAt { get; private set; }

    /// <summary>Null until its actors run.</summary>
    public EtcdNode? Node { get; private set; }

    /// <summary>Whether it takes client requests, by the product's rule.</summary>
    public bool IsServing => !IsFork && Node is { } node && !Listeners.RefusesCalls
        && (World.Settings.Bug == SimBug.None ? node.IsServing : SimPlant.Serving(this, node.Serving.Facts).State == ServingState.Serving);

    /// <summary>It may lack data that it acknowledged.</summary>
    public bool HasLostLog => _isRecovering || World.Operator.HasAffected(this);

    /// <summary>
    /// It runs alone although its cluster has grown, or a forced member has left it behind. No client uses it, and what it commits is no
    /// part of the history.
    /// </summary>
    public bool IsFork { get; private set; }

    /// <summary>Whether it starts with <c>--initial-cluster-state=existing</c>.</summary>
    public bool IsJoining { get; set; }

    /// <summary>It is started again after a crash.</summary>
    public bool IsInGroup { get; set; }

    public TimeSpan PausedUntil { get; private set; }

    /// <summary>Events deferred during a pause.</summary>
    public List<SimEvent> Parked { get; } = [];

    public double ClockRate { get; }

    public TimeSpan Clock => World.Now * ClockRate;

    public TimeSpan ClockJump { get; set; }

    /// <summary>What its wall clock shows, which may jump.</summary>
    public DateTimeOffset UtcNow => DateTimeOffset.UnixEpoch.AddYears(50) + Clock + ClockJump;

    /// <summary>Where it is to crash next.</summary>
    public SimCrashPoint CrashPoint { get; set; }

    /// <summary>The read index that it received last, for a bug that is planted.</summary>
    public long LastReadIndex { get; set; }

    /// <summary>After so many of its own turns it is to crash.</summary>
    public long CrashAtStep { get; set; } = long.MaxValue;

    /// <summary>What the Raft actor knows; null while there is none.</summary>
    public RaftState? Raft => _raft is not null && ActorOfCell.GetValue(_raft.Cell) is RaftActor actor ? actor.StateData : null;

    public string PeerUrl { get; set; }

    public string FirstPeerUrl => $"http://10.0.0.{(Number + 1).ToString(CultureInfo.InvariantCulture)}:2380";

    public Member Description(bool isLearner) => new(Id, string.Empty, [PeerUrl], []) { IsLearner = isLearner };

    /// <summary>The lifecycle has decided to start without data.</summary>
    public void BeginEmpty(bool isRecovery)
    {
        if (isRecovery)
        {
            World.Count(SimFault.LogRefused);
            Disk.Rejected();
            _isRecovering = true;
        }

        if (HasLostLog && World.Members.Count > 1)
        {
            World.Invariants.Lost(this);
        }

        World.Serving.Emptied(this);
    }

    public void Start()
    {
        if (World.Copies.Away == this)
        {
            return;
        }

        RunNumber++;
        StartedAt = World.Now;
        CrashPoint = SimCrashPoint.None;
        CrashAtStep = long.MaxValue;
        GoOn();
        LastReadIndex = 0;
        if (_startup.Run() is not var (start, incarnations))
        {
            World.Nemesis.StartAgain(this);
            return;
        }

        World.Check(start.Self == Id, $"member {Id} starts as {start.Self}");
        Known = start.Known;
        _isRecovering = start.Directory.HasLostLog;
        Disk.Begin();
        Segments = new SimSegmentFiles(this);
        _actors.Clear();
        IsFork = World.Force.IsLeftBehind(this)
            || (!_isRecovering && World.Operator.IsFork(this, start, _startup));
        World.Network.Started(this);
        World.Invariants.Started(this);
        World.Trace($"{Number + 1} starts run {RunNumber}");
        ThreadStarting = ThreadCompleting = this;
        (Listeners, Shutdown) = (new SimListeners(this), new SimShutdown(this));
        System = ActorSystem.Create(
            MemberAddresses.SystemName, SimConfig.For(start.ClusterId, Id, World.Settings.WalFileBytes));
        PeerTraffic.Get(System).ClusterId = start.ClusterId;
        WalServices services = WalServices.Get(System);
        services.FileSystem = Disk.Files;
        services.HighWaterMark = start.Directory.HighWaterMark;
        services.Threads = Disk.Threads!;
        services.FatalHandler = new SimFatalHandler(this);
        System.EventStream.Subscribe(new SimErrors(this), typeof(Akka.Event.Error));
        Host = new SimHost(this, SimNodeSettings.FlagsOf(this, _startup.Flags!), start);
        NodeSettings = Settings(start, incarnations);
        EtcdSettings planted = SimPlant.Settings(this);
        services.RecoveryBytesMax = planted.Raft.WindowBytes;
        var parts = new LaunchParts(
            new SimResources(this, planted),
            Listeners,
            new SimCompanion(this, "backup", stopTime: 2 * Heartbeat),
            new SimCompanion(this, "standby", stopTime: Heartbeat),
            new SimTime(this, RunNumber));
        Launch = new MemberLaunch(Host, System, parts) { Number = 1, MayRecover = true };
        Launch.Begin(static _ => Task.CompletedTask);
    }

    /// <summary>The node has accepted what is on the disk.</summary>
    public void Loaded(EtcdNode node)
    {
        Node = node;
        Disk.Accept();
    }

    /// <summary>The launch has failed. Unlike a server's, the process does not stop the launch before it ends.</summary>
    public void Failed(Exception failure)
    {
        switch (failure)
        {
            case MemberRemovedException:
                World.Changes.StopsAsRemoved(this);
                break;
            case NodeFailedException { IsCorruption: true } when Disk.IsRotten || Disk.IsSuspect:
                World.Trace($"{Number + 1} is corrupt: {failure.Message}");
                _startup.Corruption = failure.Message;
                Exit();
                break;
            case NodeFailedException:
                Failed(failure.Message);
                break;
            default:
                World.Fail($"the launch of member {Number + 1} fails: {failure}");
                break;
        }
    }

    /// <summary>Its clock runs, and nothing else.</summary>
    public void Pause(TimeSpan pause)
    {
        TimeSpan until = World.Now + pause;
        if (until <= PausedUntil)
        {
            return;
        }

        PausedUntil = until;
        World.After(pause, () =>
        {
            if (PausedUntil <= World.Now)
            {
                GoOn();
            }
        });
    }

    public void GoOn()
    {
        PausedUntil = TimeSpan.Zero;
        foreach (SimEvent parked in Parked)
        {
            World.Ready(parked);
        }

        Parked.Clear();
    }

    /// <summary>Everything stops at once; what was not flushed is lost.</summary>
    public void CrashNow()
    {
        World.Trace($"{Number + 1} crashes at {CrashPoint}");
        World.Count(CrashPoint == SimCrashPoint.None ? SimFault.Crash : SimFault.CrashAtPersist);
        Stop();
        Disk.Crash();
        World.Nemesis.Crashed(this);
    }

    /// <summary>After a stop. The machine may lose its power before the next start.</summary>
    public void EndProcess()
    {
        World.Trace($"{Number + 1} has stopped");
        Stop();
        Disk.Crash();
        World.Network.ResetConnections(this);
    }

    public void Forget()
    {
        System = null;
        Disk.Leave();
        _whenDown.Clear();
    }

    /// <summary>Registers a callback for when the current incarnation next drops its clients.</summary>
    public void WhenDown(Action action) => _whenDown.Add(action);

    public void Disconnect()
    {
        Action[] waiting = [.. _whenDown];
        _whenDown.Clear();
        foreach (Action action in waiting)
        {
            action();
        }
    }

    /// <summary>Continues in a turn of the current incarnation, or never.</summary>
    public Task Delay(TimeSpan delay)
    {
        var due = new TaskCompletionSource();
        After(RunNumber, delay, due.SetResult);
        return due.Task;
    }

    /// <summary>Schedules a delayed action for an incarnation.</summary>
    public void After(int runNumber, TimeSpan delay, Action action) => World.Schedule(delay, new SimEvent(this, runNumber, action));

    /// <summary>Schedules an immediate action for an incarnation.</summary>
    public void Ready(int runNumber, Action action) => World.Ready(new SimEvent(this, runNumber, action));

    /// <summary>Runs a completed request's continuation as a separate turn.</summary>
    public void Complete(IThreadPoolWorkItem completion) => Ready(RunNumber, completion.Execute);

    public SimTap? TapOf(IActorRef owner)
    {
        if (owner.Path.Depth < 2 || owner.Path.Elements[0] != "user")
        {
            return null;
        }

        _actors.Add((ActorRefWithCell)owner);
        if (owner.Path.Depth == 3 && owner.Path.Name == "raft")
        {
            _raft = (LocalActorRef)owner;
        }

        return new SimTap(this, owner);
    }

    /// <summary>Sends a message from outside to an actor below the root.</summary>
    public void Tell(string actor, object message)
    {
        if (System is not null)
        {
            IActorRefProvider provider = ((ExtendedActorSystem)System).Provider;
            provider.ResolveActorRef(provider.RootPath / "user" / "etcd" / actor).Tell(message, ActorRefs.NoSender);
        }
    }

    /// <summary>After each of its turns.</summary>
    public void Stepped()
    {
        World.Memory?.Stepped(this, _steps);
        if (++_steps >= CrashAtStep && IsUp)
        {
            CrashNow();
        }
        else if (IsUp && IsFork)
        {
            World.Check(
                World.Force.IsLeftBehind(this) || Raft is not { Leader.IsNone: false } s || s.Leader == Id,
                $"member {Id} has run alone, and follows a leader undetected");
        }
        else if (IsUp && Raft is { } state)
        {
            World.Invariants.Stepped(this, state);
            World.Serving.Stepped(this, state);
        }
    }

    public SimStage StageOf(SimStageName name) => name switch
    {
        SimStageName.Wal => Disk.Wal,
        SimStageName.Data => Disk.Data,
        _ => Applying,
    };

    /// <summary>Ends every slowness, hang and lack of space.</summary>
    public void HealStages()
    {
        Disk.Wal.BytesPerSecond = Disk.Data.BytesPerSecond = Applying.BytesPerSecond = SimStage.Unlimited;
        Disk.Capacity = SimDisk.AmpleBytes;
        if (IsUp)
        {
            NodeSettings.Apply.Space.IsLogFull = false;
        }
    }

    public void CrashAfter(int steps) => CrashAtStep = _steps + steps;

    public string Describe() => Raft is not { } s || !IsUp
        ? $"{Number + 1}: down, in group {IsInGroup}"
        : $"{Number + 1}: run {RunNumber} {s.Role} term {s.Term} vote {s.Vote} leader {s.Leader} base {s.Log.BaseIndex} last {s.Log.LastIndex} "
          + $"commit {s.Log.CommitIndex} durable {s.Log.DurableIndex} applied {s.Log.AppliedIndex}/{s.Log.ApplyingIndex} "
          + $"install {s.Install?.Manifest.Index}/{s.Install?.IsInstalling} group {s.Configuration} revision {Node?.View.Revision} "
          + $"lost {HasLostLog} recovering {s.Recovery is not null} "
          + string.Join(' ', (s.Leading?.Members ?? []).Select(static p => $"[{p.Id} {p.State} match {p.Match} next {p.Next}]"));

    private void Failed(string reason)
    {
        if (Original is not null)
        {
            World.Copies.Refused(reason);
            return;
        }

        if (World.Force.IsLeftBehind(this))
        {
            Leave();
            return;
        }

        World.Check(
            World.Operator.HasAffected(this) && Raft?.Incarnations is { ConflictWith.IsNone: false },
            $"member {Number + 1} stops: {reason}");
        Exit();
        World.Operator.Refused(this);
    }

    private void Exit()
    {
        CrashNow();
        World.Nemesis.StartAgain(this);
    }

    private void Stop()
    {
        System = null;
        Node = null;
        _raft = null;
        Array.ForEach([Disk.Wal, Disk.Data, Applying], static stage => stage.Clear());
        Disconnect();
    }

    private EtcdSettings Settings(MemberStart start, IncarnationFile incarnations)
        => SimNodeSettings.Of(this, Host.Settings, start, incarnations) with
        {
            OnLogRegained = () =>
            {
                World.Count(SimFault.LogRecoveryCompleted);
                _isRecovering = false;
            },
            MembersChanged = members => Known = members,
        };

    public void Leave()
    {
        World.Trace($"{Number + 1} leaves");
        IsInGroup = false;
        Stop();
    }
}
