using System.Buffers.Binary;
using System.Collections.Immutable;
using ActorEtcd.Log;
using ActorEtcd.Raft;
using ActorEtcd.Raft.Recovery;
using ActorEtcd.Specs.Support.Simulation;
using ActorEtcd.Store;

namespace ActorEtcd.Specs.Actors.Simulation.Raft;

/// <summary>One member: the real core and the real fold of its log, with everything around them simulated.</summary>
internal sealed class RaftSimMember(RaftSimWorld world, int number)
{
    private readonly List<RaftEffect> _effects = [];
    private readonly Dictionary<long, (long MinIndex, int RunNumber)> _reads = [];
    private RaftState? _state;
    private int _run;
    private long _electionTimer;
    private bool _isBeating;
    private bool _isFlushPending;
    private TimeSpan _entriesAwaitedUntil;
    private long _swapping;
    private TimeSpan _applyAt;
    private ulong _hash;
    private long _applied;
    private long _checkpointed;
    private RaftConfiguration _group = RaftConfiguration.Empty;

    public MemberId Id { get; } = new((ulong)number + 1);

    public RaftSimDisk Disk { get; } = new(world, number);

    /// <summary>It is started, and again after a crash.</summary>
    public bool IsInGroup { get; set; } = number < world.Settings.Members;

    /// <summary>A change that adds it may be under way.</summary>
    public bool WasAsked { get; set; } = number < world.Settings.Members;

    /// <summary>A learner that is listed, but never started.</summary>
    public bool NeverStarts { get; set; }

    /// <summary>It runs from a disk on which it is the only voter, or from a given-up one. What it commits is no part of the cluster's history.</summary>
    public bool IsFork { get; private set; }

    /// <summary>It runs from a disk of a history that the operator has given up.</summary>
    public bool IsGivenUp { get; set; }

    /// <summary>The last message without a log summary that it has sent to each peer.</summary>
    public Dictionary<MemberId, PeerMessage> LastMatched { get; } = [];

    /// <summary>The index of the entry that removes it.</summary>
    public long? RemovedAt { get; private set; }

    /// <summary>The group by the changes applied here.</summary>
    public RaftConfiguration Group => _group;

    /// <summary>Which arbiter it is set to use, in a run that has any; null for none.</summary>
    public int? Store { get; set; } = 0;

    public RaftState? State => _state;

    public bool IsUp => _state is not null;

    public int RunNumber => _run;

    public long Applied => _applied;

    public long ReadsCompleted { get; private set; }

    /// <summary>It lost its log and is no voter yet.</summary>
    public bool HasLostLog { get; private set; }

    /// <summary>It is down, or its log holds a membership change that it has not applied.</summary>
    public bool HasPendingChange => _state is not { } s
        || Enumerable.Range(1, (int)(s.Log.LastIndex - s.Log.AppliedIndex)).Any(n => s.Log[s.Log.AppliedIndex + n].Kind == EntryKind.ConfigurationChange);

    public void Start()
    {
        // Start-up refuses the directory of a fork, and the operator empties it.
        if (Disk.Incarnations.Initial.Status == IncarnationStatus.Forked)
        {
            LoseLog();
        }

        var recovered = Disk.Recover();
        Disk.Incarnations.Nonce = (uint)world.Random.Next();
        var isRecovering = Disk.Incarnations.Initial.Status == IncarnationStatus.Recovering;

        // The oldest configuration that a member can know, so that recovery has to learn the current one from the peers.
        var lostGroup = isRecovering ? world.InitialGroup : null;
        _group = recovered.Manifest?.Configuration ?? RaftConfiguration.Empty;
        world.Invariants.Recovered(this);
        _run++;
        _applied = _checkpointed = recovered.BaseIndex;
        _hash = recovered.Manifest is null ? 0 : BinaryPrimitives.ReadUInt64LittleEndian(recovered.Manifest.State.Span);
        _reads.Clear();
        _isBeating = _isFlushPending = false;
        _swapping = 0;
        _applyAt = world.Now;
        var settings = world.Settings.ForMember(Id, world.Random.Next()) with { LostLogGroup = lostGroup, Incarnations = Disk.Incarnations };
        _state = new RaftState(settings with { Arbiter = world.Pair?.ArbiterOf(this) }, recovered);
        if (_state.Settings.Arbiter is not null)
        {
            TickArbiter();
        }

        world.Probes.Start(number);
        Step(RaftCore.Start);
        if (world.Settings.Bug == RaftSimBug.NoStartupGuard)
        {
            _state.StartupGuard = null;
        }
    }

    /// <summary>A removed member stops for good.</summary>
    public void Leave()
    {
        IsInGroup = HasLostLog = false;
        Crash();
    }

    public void Crash()
    {
        _state = null;
        _run++;
        Disk.Crash();
    }

    /// <summary>Crashes, and its log is found corrupted at the next start.</summary>
    public void LoseLog()
    {
        LoseData();
        if (IsGivenUp)
        {
            Disk.Wipe();
        }

        IsFork = IsGivenUp = false;
        Disk.Lose();
        if (world.Settings.Bug != RaftSimBug.LostLogIgnored)
        {
            Disk.Incarnations.Save(Disk.Incarnations.Initial with { Status = IncarnationStatus.Recovering });
        }
    }

    /// <summary>Crashes, and gets the backup or an empty disk. Nothing on that disk shows the loss.</summary>
    public void ReplaceDisk(RaftSimDisk.Backup? backup, bool isFork)
    {
        LoseData();
        IsFork = isFork;
        if (backup is null)
        {
            Disk.Wipe();
        }
        else
        {
            Disk.Restore(backup);
        }
    }

    /// <summary>After a rollback within the last run, ordinary replication may have been enough.</summary>
    public void AssumeCaughtUp() => HasLostLog = _state?.Recovery is not null;

    public void Receive(PeerMessage message)
    {
        var isSenderRemoved = !IsFork && world.Members[(int)message.From.Value - 1].RemovedAt <= _applied;
        if (isSenderRemoved && !world.Settings.IsUnguarded)
        {
            Step((s, fx) => RaftCore.ReceiveFromRemoved(s, message, fx));
            return;
        }

        // The weaker filter drops only the two kinds of message that would make the core stop an intact member.
        var seemsOtherHistory = Terms.IsOfLeader(message) && _group.IsSoleVoter(Id);
        var knowsOtherDirectory = message.Stamp?.Receiver is { } launch && _state?.Incarnations?.Table is { } table
            && !table.Continues(launch) && launch.DirectoryId != table.Own.DirectoryId;
        if (isSenderRemoved && (seemsOtherHistory || (knowsOtherDirectory && !HasLostLog)))
        {
            return;
        }

        var seen = (world.Settings.Bug, message) switch
        {
            (RaftSimBug.IncarnationsIgnored, _) when HasLostLog || world.Members[(int)message.From.Value - 1].HasLostLog => message with { Stamp = null },
            (RaftSimBug.MatchIndexIgnored, PeerMessage.AppendEntries append) => append with { MatchIndex = 0 },
            (RaftSimBug.PendingChangeIgnored, PeerMessage.RecoveryStatusReply reply) => reply with { Details = reply.Details with { NextVoters = [] } },
            (RaftSimBug.HistoriesUncompared, _) => message with { Stamp = message.Stamp! with { Log = null } },
            (RaftSimBug.MatchedTermIgnored, _) => message with { Stamp = message.Stamp! with { Matched = null } },
            (RaftSimBug.UnstoredAnnounced, PeerMessage.CommitNotice m) => m with { DurableIndex = long.MaxValue },
            _ => RaftSimGrayBugs.Distort(world, message),
        };
        Step(world.Pair is { } pair
            ? (s, fx) => pair.Bugs.Receive(s, seen, fx)
            : (s, fx) => RaftCore.Receive(s, seen, fx));
    }

    public void HoldApply(TimeSpan time) => _applyAt = world.Now + time > _applyAt ? world.Now + time : _applyAt;

    public void Persisted(long sequence) => Step((s, fx) => RaftCore.Persisted(s, sequence, fx));

    public void Propose(long payload)
    {
        var bytes = new byte[8];
        BinaryPrimitives.WriteInt64LittleEndian(bytes, payload);
        Step((s, fx) => RaftCore.Propose(s, [bytes], fx));
    }

    public void Reconfigure(ConfigurationChange change)
    {
        if (world.Settings.Bug == RaftSimBug.OverlappingChanges && _state?.Leading is { } leading)
        {
            leading.PendingConfigurationIndex = 0;
        }

        Step((s, fx) => RaftCore.ProposeConfigurationChange(s, ConfigurationChangeCodec.Encode(change), fx));
    }

    public void Transfer(MemberId target) => Step((s, fx) => RaftCore.TransferLeadership(s, target, fx));

    public void Read()
    {
        if (_state is null)
        {
            return;
        }

        var context = _state.TakeContext();
        _reads.Add(context, (world.Invariants.CommitMax, _run));
        Step((s, fx) => RaftCore.ReadIndex(s, context, fx));
    }

    /// <summary>The event that makes a fetched checkpoint the base of the log is durable.</summary>
    public void ResetDurable(CheckpointManifest manifest)
    {
        if (_state is null || _swapping != manifest.Index)
        {
            return;
        }

        var run = _run;
        world.After(TimeSpan.FromMilliseconds(1), number, () =>
        {
            if (run != _run)
            {
                return;
            }

            _swapping = 0;
            _hash = BinaryPrimitives.ReadUInt64LittleEndian(manifest.State.Span);
            _applied = _checkpointed = manifest.Index;
            _group = manifest.Configuration;
            world.Invariants.CheckHash(this, _applied, _hash);
            Step((s, fx) => RaftCore.CheckpointInstalled(s, manifest.Index, manifest.Term, fx));
        });
    }

    private void LoseData()
    {
        if (IsUp)
        {
            Crash();
        }

        HasLostLog = true;
        world.Invariants.Lost(this);
    }

    public void Step(Action<RaftState, List<RaftEffect>> input)
    {
        if (_state is not { } state)
        {
            return;
        }

        state.Now = world.Now;
        _effects.Clear();
        var wasRenewed = state.Incarnations!.IsRenewed;
        if (world.Pair is { } pair)
        {
            pair.Bugs.Step(state, _effects, input);
            pair.Stepped(state);
        }
        else
        {
            input(state, _effects);
        }

        if (world.Settings.Bug == RaftSimBug.GrowthUnmarked && wasRenewed)
        {
            state.Incarnations!.IsRenewed = true;
        }

        if (world.Settings.Bug == RaftSimBug.FloorIgnored && state.Recovery is { Floor: not null } recovery)
        {
            recovery.Floor = default(LogEnd);
        }

        if (world.Settings.Bug == RaftSimBug.ReadIgnoresAnnouncements && state.Leading is { } leading)
        {
            leading.Announced = 0;
        }

        var effects = _effects.ToArray();
        world.Invariants.Stepped(this, state);
        foreach (var effect in effects)
        {
            CarryOut(state, effect);
        }
    }

    private void CarryOut(RaftState state, RaftEffect effect)
    {
        switch (effect)
        {
            case RaftEffect.Send e:
                world.Invariants.Sent(this, e.Message);
                var stamped = Stamps.Stamp(state, e.Message);
                if (stamped.Stamp!.Matched is not null)
                {
                    LastMatched[stamped.To] = stamped;
                }

                world.Send(number, stamped);
                break;
            case RaftEffect.WriteEntries e:
                world.Invariants.Appended(this, state, e.PrevIndex, e.Entries);
                var commit = world.Settings.Bug == RaftSimBug.CommitForgotten ? world.Bootstrap.Length : e.CommitIndex;
                Disk.Write(new LogEvent.EntriesAppended(e.PrevIndex, e.Entries, commit), e.Sequence);
                if (e.Entries.Any(static entry => entry.Kind == EntryKind.ConfigurationChange))
                {
                    world.Pair?.Faults.AtCriticalMoment(this);
                }

                break;
            case RaftEffect.CallArbiter e:
                // A response may even reach a later launch, which must not take it for its own.
                state.Settings.Arbiter!.Begin(
                    e.Call,
                    response => StepAfter(TimeSpan.Zero, (s, fx) => RaftCore.ArbiterResponded(s, response, fx)));
                break;
            case RaftEffect.WriteTermAndVote e:
                Disk.Write(new LogEvent.TermAndVoteChanged(e.Term, e.Vote), e.Sequence);
                break;
            case RaftEffect.WriteCommit when world.Settings.Bug == RaftSimBug.CommitForgotten:
                break;
            case RaftEffect.WriteCommit e:
                Disk.Write(new LogEvent.CommitAdvanced(e.Index), ack: 0);
                break;
            case RaftEffect.Apply e:
                FlushSoon();
                _applyAt = TimeSpan.FromTicks(Math.Max(_applyAt.Ticks, world.Now.Ticks)) + world.ApplyLatency();
                world.After(_applyAt - world.Now, number, () => Apply(e.Entries));
                break;
            case RaftEffect.ArmElectionTimer e:
                var timer = ++_electionTimer;
                world.After(e.Delay, number, () => OnElectionTimer(timer));
                break;
            case RaftEffect.StartHeartbeats:
                // The actor cancels the election timer, so here it must not fire either.
                _electionTimer++;
                _isBeating = true;
                Beat(_run, state.Term);
                break;
            case RaftEffect.StopHeartbeats:
                _isBeating = false;
                break;
            case RaftEffect.AwaitRound:
                StepAfter(state.Settings.FastQuorumTimeout, RaftCore.RoundTimeout);
                break;
            case RaftEffect.AwaitEntries:
                AwaitEntries();
                break;
            case RaftEffect.CompleteRead e:
                CompleteRead(e);
                break;
            case RaftEffect.RefuseRead e:
                world.Check(_reads.Remove(e.Context), $"member {Id}: read {e.Context} was refused but does not wait");
                break;
            case RaftEffect.ReadLog:
                var stored = world.Random.Next(4) == 0 ? null : Disk.ReadBack();
                StepAfter(world.FetchLatency(), (s, fx) => RaftCore.LogRead(s, stored, fx));
                break;
            case RaftEffect.TakeCheckpoint e when _checkpointed < e.Index:
                Checkpoint(state.Log.TermAt(_applied));
                break;
            case RaftEffect.FetchCheckpoint e:
                world.After(world.FetchLatency(), number, () => Fetched(e));
                break;
            case RaftEffect.InstallCheckpoint e:
                _swapping = e.Manifest.Index;
                Disk.Write(new LogEvent.LogReset(e.Manifest), ack: 0);
                break;
            case RaftEffect.ArmProbeTimer e:
                StepAfter(e.Delay, RaftCore.ProbeTimeout);
                break;
            case RaftEffect.SaveIncarnations e:
                StepAfter(world.DiskLatency(), (s, fx) =>
                {
                    Disk.Incarnations.Save(e.Table);
                    RaftCore.IncarnationsSaved(s, e.Table, fx);
                });
                break;
            case RaftEffect.RecoveryStarted e:
                world.Check(HasLostLog, $"member {Id} has all its data but concludes that {e.Reason}");
                world.Check(!IsFork || IsGivenUp, $"member {Id} keeps the log that it extended alone, and concludes that {e.Reason}");
                world.Trace($"{Id} begins a recovery");
                break;
            case RaftEffect.StopForConflict or RaftEffect.FormerDirectoryWaits:
                world.Check(HasLostLog, $"member {Id} has all its data but stops");
                world.After(TimeSpan.Zero, number, () =>
                {
                    LoseLog();
                    Start();
                });
                break;
            case RaftEffect.LogRecoveryCompleted:
                world.Trace($"{Id} has recovered");
                HasLostLog = false;
                world.LogsRecovered++;
                break;
            case RaftEffect.Ignore e when !IsGivenUp:
                world.Invariants.Ignored(e);
                break;
            default:
                break;
        }
    }

    private void OnElectionTimer(long timer)
    {
        if (timer == _electionTimer)
        {
            Step(world.Settings.IsUnguarded ? RaftCore.ElectionTimeout : RaftCore.ElectionTick);
        }
    }

    private void Beat(int run, long term) =>
        world.After(TimeSpan.FromMilliseconds(100), number, () =>
        {
            if (run == _run && _isBeating && _state?.Term == term)
            {
                Step(RaftCore.HeartbeatTimeout);
                Beat(run, term);
            }
        });

    private void TickArbiter() => StepAfter(_state!.Settings.HeartbeatInterval, (s, fx) =>
    {
        RaftCore.ArbiterTimeout(s, fx);
        world.Pair!.Bugs.Tick(s);
        TickArbiter();
    });

    private void FlushSoon()
    {
        if (!_isFlushPending)
        {
            _isFlushPending = true;
            world.After(TimeSpan.Zero, number, () =>
            {
                _isFlushPending = false;
                Step(RaftCore.Flush);
            });
        }
    }

    // One timer at a time, as the actor has: each flush may ask for the next.
    private void AwaitEntries()
    {
        if (world.Now >= _entriesAwaitedUntil)
        {
            _entriesAwaitedUntil = world.Now + CommitPace.NoticeDelay;
            StepAfter(CommitPace.NoticeDelay, RaftCore.Flush);
        }
    }

    private void StepAfter(TimeSpan delay, Action<RaftState, List<RaftEffect>> input)
    {
        var run = _run;
        world.After(delay, number, () =>
        {
            if (run == _run)
            {
                Step(input);
            }
        });
    }

    private void Fetched(RaftEffect.FetchCheckpoint fetch)
    {
        if (world.FetchFails())
        {
            Step((s, fx) => RaftCore.CheckpointFetchFailed(s, fetch.Manifest, fx));
        }
        else
        {
            Step((s, fx) => RaftCore.CheckpointFetched(s, fetch.Manifest, fx));
        }
    }

    private void CompleteRead(RaftEffect.CompleteRead e)
    {
        world.Check(_reads.Remove(e.Context, out var read), $"member {Id}: read {e.Context} completed but was not pending");
        world.Check(!IsGivenUp, $"member {Id} completes a read from a history that was given up");
        world.Check(
            IsFork || e.Index >= read.MinIndex,
            $"member {Id}: a read got index {e.Index} but {read.MinIndex} was committed before it began");
        ReadsCompleted++;
    }

    private void Apply(ImmutableArray<LogEntry> entries)
    {
        if (_state is null || entries[^1].Index <= _applied)
        {
            return;
        }

        var group = _group;
        foreach (var entry in entries)
        {
            world.Check(entry.Index == _applied + 1, $"member {Id}: applies {entry.Index} after {_applied}");
            _applied = entry.Index;
            _hash = RaftSimInvariants.Hash(_hash, entry);
            if (entry.Kind == EntryKind.ConfigurationChange)
            {
                var before = _group;
                _group = RaftSafety.Apply(_group, entry);
                foreach (var removed in before.Members.Except(_group.Members))
                {
                    world.Members[(int)removed.Value - 1].RemovedAt = entry.Index;
                }
            }

            if (world.Invariants.Applied(this, entry, _hash))
            {
                world.Changes.Applied(_group);
            }
        }

        if (_group != group)
        {
            var applied = _group;
            Step((s, fx) => RaftCore.ConfigurationApplied(s, applied, fx));
        }

        Step((s, fx) => RaftCore.Applied(s, _applied, fx));
        if (_applied - _checkpointed >= world.Settings.CheckpointEvery)
        {
            Checkpoint(entries[^1].Term);
        }
    }

    private void Checkpoint(long term)
    {
        _checkpointed = _applied;
        var bytes = new byte[8];
        BinaryPrimitives.WriteUInt64LittleEndian(bytes, _hash);
        var manifest = new CheckpointManifest(_applied, term, _group, StoreManifest.Empty, bytes) { Terms = _state!.Log.Terms.Before(_applied + 1) };
        var run = _run;
        world.After(world.FetchLatency(), number, () =>
        {
            if (run == _run)
            {
                Disk.SaveCheckpoint(manifest);
                Step((s, fx) => RaftCore.CheckpointSaved(s, manifest, fx));
            }
        });
    }
}
