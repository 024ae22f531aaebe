using ActorEtcd.Host.Backup.Format;
using ActorEtcd.Host.Backup.Merging;
using ActorEtcd.Host.Backup.Reading;
using ActorEtcd.Host.Backup.Writing;
using ActorEtcd.Host.Member.Backup;
using ActorEtcd.Messages;
using ActorEtcd.Specs.Actors.Apply;
using Xunit;

namespace ActorEtcd.Specs.Host.Backup.Oracle;

/// <summary>Runs a cluster through random writes and faults, and has the oracle judge it on the way and at the end.</summary>
internal sealed partial class GeneratedHistory
{
    private const int Rounds = 50;

    /// <summary>What the times of release 0.2.0 cannot show, and the key, which the rig cannot rewrite its objects with.</summary>
    private const BackupFaults NotInRelease020 =
        BackupFaults.SlowApplies | BackupFaults.Partitions | BackupFaults.ClockSteps | BackupFaults.ClockSkews
        | BackupFaults.WrongKeys | BackupFaults.LaggingStandIns;

    private static readonly TimeSpan Minute = TimeSpan.FromMinutes(1);

    private readonly Random _random;
    private readonly BackupFaults _faults;
    private readonly BackupRig _rig;
    private readonly BackupOracle _oracle;
    private readonly Action<string> _count;

    /// <summary>The corrupted objects. The repetition of a write whose response was lost may put their bytes back.</summary>
    private readonly List<string> _flipped = [];

    /// <summary>The entries of the present leader that it has not yet reported as archived.</summary>
    private readonly List<TrueState> _pending = [];
    private (BackupStatus Status, long Term, DateTimeOffset Since)? _leading;
    private Func<string, string, bool>? _fails;
    private Func<string, string, bool>? _losesResponse;
    private TimeSpan _uploadTime;
    private int _steps;
    private bool _isRelease020;

    /// <summary>Whether the present leader's first upload is over.</summary>
    private bool _isPastBacklog;

    /// <param name="count">Receives the outcome of each restore to a time, and what else the history has exercised.</param>
    /// <param name="isRelease020">Whether the cluster begins with release 0.2.0. It may be upgraded on the way.</param>
    /// <param name="scripted">A started cluster for a script, in place of a random one.</param>
    public GeneratedHistory(int seed, Action<string> count, bool isRelease020, BackupRig? scripted = null)
    {
        (_random, _count, _isRelease020) = (new Random(seed), count, isRelease020);
        var share = _random.Next(2, 8);
        _faults = Enum.GetValues<BackupFaults>().Where(IsEnabled)
            .Aggregate(BackupFaults.None, static (all, one) => all | one);
        _faults &= isRelease020 ? ~NotInRelease020 : ~BackupFaults.None;
        _rig = scripted ?? new BackupRig
        {
            Ids = new Random(~seed),
            ObjectBytes = isRelease020 ? TimeDoubt.FullObjectBytes : 2048,
            Key = Has(BackupFaults.WrongKeys) ? new BackupKey("right"u8) : null,
            FeedBytes = Has(BackupFaults.SmallFeed) ? 4096 : 1 << 20,
            Retention = Has(BackupFaults.ShortRetention) || _random.Next(5) == 0 ? _random.Next(1, 12) * Minute / 2 : TimeSpan.Zero,
            BaseObjects = _random.Next(3, 20),

            // No history lasts for weeks, so half of those without clones release their cold starts at once.
            ColdStartWeeks = seed % 3 == 1 ? 0 : null,
            Merging = _random.Next(3) == 0
                ? new MergePolicy()
                : new MergePolicy { Age = _random.Next(3) * Minute / 4, Interval = TimeSpan.Zero, ObjectsMin = 2, ObjectBytes = 1024 << _random.Next(4) },
        }.Start(_random.Next(3) == 0 ? 1 : 3);
        _rig.UseRelease020(isRelease020);

        // Only nonces tell histories apart that repeat each other's terms.
        _rig.UseHeadersOf040(isRelease020 && !Has(BackupFaults.Clones) && !Has(BackupFaults.Rollbacks));
        _oracle = new BackupOracle(_rig, _random, count);
        _rig.Target.Before = (verb, name) =>
        {
            _rig.Clock.Advance(verb == "PUT" && name.Contains("/log/", StringComparison.Ordinal) ? _uploadTime : TimeSpan.Zero);
            return _fails?.Invoke(verb, name) == true ? throw MemoryTarget.Failure() : Task.CompletedTask;
        };
        _rig.Target.After = (verb, name) =>
        {
            if (verb == "PUT")
            {
                _oracle.NoteUpload(name, _runningClone ?? _rig);
            }

            _ = _losesResponse?.Invoke(verb, name) == true ? throw MemoryTarget.Failure() : 0;
        };
        _rig.Committed = Record;
        Record();
        Note($"{_rig.Members.Count} members, faults: {_faults}");

        bool IsEnabled(BackupFaults fault) => fault switch
        {
            _ when scripted is not null => false,
            BackupFaults.Clones => seed % 3 == 0,
            BackupFaults.LaggingStandIns => seed % 10 == 4,
            BackupFaults.Rollbacks => seed % 10 == 9,
            _ => _random.Next(share) == 0,
        };
    }

    /// <summary>What has happened, for the message of a failure.</summary>
    public List<string> Story { get; } = [];

    public string[] Names => _rig.Target.Names("");

    private DateTimeOffset Now => _rig.Clock.GetUtcNow();

    private RigMember AnyMember => _rig.Members[_random.Next(_rig.Members.Count)];

    public async Task RunAsync()
    {
        BackupFaults[] enabled = [.. Enum.GetValues<BackupFaults>().Where(fault => fault != BackupFaults.None && Has(fault))];
        for (var round = 0; round < Rounds; round++)
        {
            Write(_random.Next(3) == 0 ? 0 : _random.Next(1, 6));
            if (enabled.Length > 0 && _random.Next(3) == 0)
            {
                await InjectAsync(enabled[_random.Next(enabled.Length)]);
            }

            if (_isRelease020 && _random.Next(12) == 0)
            {
                await (_rig.Members.Count > 1 && _random.Next(4) > 0 ? StandInAsync() : UpgradeAsync());
            }

            await TickAsync(TimeSpan.FromMilliseconds(_random.Next(4) == 0 ? _random.Next(2000, 40_000) : _random.Next(250, 1000)));
            if (_random.Next(12) == 0)
            {
                await CheckAsync(times: 2);
            }
        }

        await FinishAsync();
    }

    /// <summary>Ends the faults, and checks everything.</summary>
    public async Task FinishAsync()
    {
        await StopClonesAsync();
        await (_oracle.WasCorrupted ? RepairAsync() : SettleAsync());
        await CheckAsync(times: 12);
        await _oracle.CheckLossesAsync();
        Assert.True(await _oracle.IsPresentRestorableAsync(), "the faults are over, and the present state cannot be restored");
        Assert.Equal((TimeSpan.Zero, _rig.Leader.Position.Revision), (_rig.Leader.Status.Age, _rig.Leader.Status.Revision));
        Assert.Empty(_rig.Target.Overwritten.Except(_flipped));
        _count(_rig.Target.Count("PUT", ObjectNames.PrunedSuffix) > 0 ? "histories with retention" : "histories without retention");
        if (_rig.Target.Requests.Any(request => request.Verb == "DELETE" && IsLogOfKeptRun(request.Name)))
        {
            _count("histories with merging");
        }

        await (_rig.Retention > TimeSpan.Zero && Has(BackupFaults.LostObjects) ? ExpireCorruptBaseAsync() : Task.CompletedTask);

        bool IsLogOfKeptRun(string name) => name.Split('/') is [_, "log", var run, _] && _rig.Target.Count("PUT", run + ObjectNames.PrunedSuffix) == 0;
    }

    private bool Has(BackupFaults fault) => _faults.HasFlag(fault);

    private void Note(string what) => Story.Add($"{Now:HH:mm:ss.fff} entry {_rig.Entries.Count}, revision {_rig.Leader.Position.Revision}: {what}");

    private void Write(int count)
    {
        for (var i = 0; i < count; i++)
        {
            var (key, lease) = ($"key/{_random.Next(8)}", new LeaseId(_random.Next(1, 4)));
            Commit(_random.Next(20) switch
            {
                < 10 => AppliedStore.Put(key, $"{_random.Next()}{new string('v', _random.Next(60))}"),
                10 => AppliedStore.Put(key, "held", lease.Value),
                11 or 12 => AppliedStore.Delete(key),
                13 or 14 => new LeaseGrantRequest(lease, _random.Next(5, 500)),
                15 => new LeaseRevokeRequest(lease, _rig.Term),
                16 => new LeaseCheckpointRequest([new LeaseCheckpoint(lease, 3)]),
                17 => new AlarmRequest(AlarmAction.Get, MemberId.None, AlarmType.None),
                18 => new AuthRequest.RoleAdd($"role{_random.Next(9)}"),
                _ => new CompactionRequest(_rig.Leader.Position.Revision),
            });
            if (_random.Next(30) == 0)
            {
                AnyMember.Defragment();
            }
        }
    }

    private void Put() => Commit(AppliedStore.Put("key/0", $"{_random.Next()}"));

    private void Commit(RaftCommand command, TimeSpan delay = default)
    {
        _rig.Clock.Advance(TimeSpan.FromMilliseconds(_random.Next(3, 50)));
        _rig.Commit(_rig.Leader.Store.EntryOf(command, _rig.Term), delay);
    }

    private void Record()
    {
        var (position, committed) = _rig.History[_rig.Entries.Count];
        _oracle.Present.States.Add(TrueState.Of(_rig.Leader.Store.Applier, position, committed, Now));
        _pending.AddRange(committed == Now ? [_oracle.Present.States[^1]] : []);
    }

    private void Elect(RigMember member)
    {
        member.Reconnect();
        _pending.Clear();
        _isPastBacklog = false;
        _rig.Clock.Advance(TimeSpan.FromMilliseconds(10));
        _rig.Elect(member.Rank);
        Note($"member {member.Rank} leads term {_rig.Term}");
    }

    private async Task TickAsync(TimeSpan time)
    {
        await TickClonesAsync();
        var uploaded = UploadedByFollowers();
        await _rig.RunAsync(1, time);
        if (UploadedByFollowers() > uploaded)
        {
            _pending.Clear();
        }

        _oracle.HadGap |= _rig.Members.Any(static member => member.Status.Gaps > 0);
        if (_rig.Leader is { Uploader: not null, Status: var status })
        {
            _leading = _leading is var (known, term, _) && known == status && term == _rig.Term ? _leading : (status, _rig.Term, Now);
            _oracle.CheckAge(status, _leading.Value.Since);
            _oracle.Promise(status.Revision);
            if (_isRelease020 && !_isPastBacklog)
            {
                _isPastBacklog = _pending.Exists(state => state.Revision <= status.Revision && IsPut(state));
                _pending.RemoveAll(_ => _isPastBacklog);
                return;
            }

            _pending.RemoveAll(state => state.IsTimely = state.Revision < status.Revision || (state.Revision == status.Revision && IsPut(state)));
        }
        else
        {
            _oracle.Promise(_rig.Members.Max(static member => member.Uploader is null ? 0 : member.Status.Revision));
            _pending.Clear();
        }

        long UploadedByFollowers() => _rig.Members.Where(member => member != _rig.Leader && member.Belief is null).Sum(static member => member.Status.UploadedBytes);

        bool IsPut(TrueState state) => state.Index > 1 && _oracle.Present[state.Index - 1].Revision < state.Revision;
    }

    // The operator's machine reaches the target even while the members do not.
    private async Task CheckAsync(int times)
    {
        var (isDown, fails) = (_rig.Target.IsDown, _fails);
        (_rig.Target.IsDown, _fails) = (false, null);
        await _oracle.CheckAsync(times);
        (_rig.Target.IsDown, _fails) = (isDown, fails);
    }

    private async Task InjectAsync(BackupFaults fault)
    {
        var member = AnyMember;
        switch (fault)
        {
            case BackupFaults.Outages:
                _rig.Target.IsDown = !_rig.Target.IsDown;
                Note(_rig.Target.IsDown ? "the target is down" : "the target is up");
                break;
            case BackupFaults.BadTransfers: DisturbTransfers(); break;
            case BackupFaults.Restarts: await RestartAsync(member); break;
            case BackupFaults.Elections: Elect(member); break;
            case BackupFaults.Partitions when _rig.Members.Count > 1: Partition(member); break;
            case BackupFaults.SlowApplies:
                Commit(AppliedStore.Put("key/1", $"{_random.Next()}"), TimeSpan.FromSeconds(_random.Next(4) == 0 ? 200 : _random.Next(1, 10)));
                Note("that entry was applied late");
                break;
            case BackupFaults.ClockSteps when _steps == 0 || _random.Next(4) == 0: await StepClocksAsync(); break;
            case BackupFaults.ClockSkews: Step([member]); break;
            case BackupFaults.LostObjects when _random.Next(2) == 0: await CorruptAsync(); break;
            case BackupFaults.Restores when _random.Next(3) == 0:
                await RestoreAsync(keepsId: _random.Next(2) == 0);

                // Before its first upload, the URL has only the abandoned history.
                Write(_random.Next(25));
                await CheckAsync(times: 4);
                break;
            case BackupFaults.WrongKeys when !_oracle.WasCorrupted && _random.Next(3) == 0: await UseWrongKeyAsync(); break;
            case BackupFaults.Clones: await DisturbClonesAsync(); break;
            case BackupFaults.LaggingStandIns when _rig.Members.Count > 1 && _random.Next(3) == 0:
                await LagStandInAsync();
                break;
            case BackupFaults.Rollbacks when _random.Next(3) == 0: await RollBackAsync(); break;
            case BackupFaults.SmallFeed: Write(40); break;
            case BackupFaults.MissingUrls when _rig.Members.Count > 1:
                Note($"member {member.Rank} runs without a backup URL");
                await StopAsync(member, isGraceful: false);
                break;
        }
    }

    private void DisturbTransfers()
    {
        string[] kinds = ["/log/", "/segments/", ".run", ".base", ".end", ".pruned"];
        var (kind, how) = (kinds[_random.Next(kinds.Length)], _random.Next(6));
        bool Matches(string verb, string name) => name.Contains(kind, StringComparison.Ordinal) && (how == 2 || verb == "PUT");
        _fails = how is 0 or 2 ? Matches : null;
        _losesResponse = how == 1 ? Matches : null;
        _uploadTime = TimeSpan.FromSeconds(how == 3 ? _random.Next(1, 12) : 0);
        Note(how switch
        {
            0 => $"uploads of {kind} are cut",
            1 => $"uploads of {kind} lose their response",
            2 => $"all requests for {kind} fail",
            3 => $"log uploads take {_uploadTime}",
            _ => "transfers work",
        });
    }

    private void Partition(RigMember member)
    {
        var wasCutOff = member.Belief is not null;
        _rig.Members.ForEach(static one => one.Reconnect());
        Note(wasCutOff ? "all members are connected" : $"only member {member.Rank} is cut off");
        if (!wasCutOff)
        {
            member.Belief = member.Leadership;
            if (member == _rig.Leader)
            {
                Elect(_rig.Members[(member.Rank + 1) % _rig.Members.Count]);
            }
        }
    }

    private async Task StopAsync(RigMember member, bool isGraceful)
    {
        // A follower that stops uploads the waiting entries too, and does not know their times.
        _pending.Clear();
        _oracle.NoteStop();
        var uploadTime = _uploadTime;
        _uploadTime = TimeSpan.Zero;
        await member.StopAsync(isGraceful);
        _uploadTime = uploadTime;
        _oracle.HadGap |= member.Status.Gaps > 0;
    }

    private async Task RestartAsync(RigMember member)
    {
        var (isGraceful, checkpoint) = (_random.Next(2) == 0, _random.Next(3) == 0 ? _random.NextInt64(member.Store.Index + 1) : 0);
        Note($"member {member.Rank} {(isGraceful ? "stops" : "crashes")}, and restarts from entry {checkpoint}");
        await StopAsync(member, isGraceful);
        _rig.Clock.Advance(TimeSpan.FromSeconds(_random.Next(1, 20)));
        member.Restart(checkpoint);
        if (member == _rig.Leader)
        {
            Elect(AnyMember);
        }
    }

    // Nobody uploads the writes of a term, until a follower is restarted, applies them again and stands in for the leader.
    private async Task StandInAsync()
    {
        Note("no member can upload");
        foreach (var member in _rig.Members)
        {
            await StopAsync(member, isGraceful: false);
        }

        Elect(AnyMember);
        for (var round = 0; round < 4; round++)
        {
            Write(_random.Next(1, 4));
            await TickAsync(TimeSpan.FromSeconds(_random.Next(2, 20)));
        }

        await RestartAsync(_rig.Members[(_rig.Leader.Rank + _random.Next(1, _rig.Members.Count)) % _rig.Members.Count]);
        for (var round = 0; round < 6; round++)
        {
            await TickAsync(TimeSpan.FromSeconds(8));
            Write(_random.Next(2));
        }

        await CheckAsync(times: 4);
        await (_random.Next(2) == 0 ? SettleAsync() : Task.CompletedTask);
    }

    private async Task UpgradeAsync()
    {
        Note("all members are upgraded");
        await StopClonesAsync();
        await RestartAllAsync(key: null);
        _isRelease020 = false;
        _rig.UseRelease020(false);
        _rig.UseHeadersOf040(false);
    }

    private async Task StepClocksAsync()
    {
        var isWatched = _steps == 0 && !_oracle.WasCorrupted && _random.Next(3) > 0;
        await (isWatched ? SettleAsync() : Task.CompletedTask);
        var (at, by) = (Now, Step(_rig.Members));
        if (isWatched && by.Duration() < BackupContext.ClockLeadMax)
        {
            await ArchiveStepAsync(at, by, writes: _random.Next(2));
        }
    }

    private async Task ArchiveStepAsync(DateTimeOffset at, TimeSpan by, int writes)
    {
        Write(writes);
        _oracle.RevisionAtIdleStep = writes == 0 && by > TimeSpan.Zero ? _rig.Leader.Position.Revision : null;
        await TickAsync(BackupRig.Tick);
        await SettleAsync();
        _oracle.KnownStep = (at, by);
    }

    private TimeSpan Step(List<RigMember> members, TimeSpan? given = null)
    {
        var by = given
            ?? TimeSpan.FromSeconds(5 * (_random.Next(2) == 0 ? -1 : 1) * (_random.Next(12) == 0 ? 1500 : _random.Next(1, 60)));
        members.ForEach(member => _oracle.Clocks.Step(member, Now, by));
        _clones.ForEach(clone => clone.Leader.Skew = _rig.Members[0].Skew);
        (_oracle.KnownStep, _steps) = (null, _steps + 1);
        Note($"the clock of {(members is [var one] ? $"member {one.Rank}" : "each member")} steps by {by}");
        _rig.Clock.Advance(TimeSpan.FromMilliseconds(10));
        return by;
    }

    private async Task CorruptAsync()
    {
        string[] kinds = ["/log/", "/segments/", ".run", ".base", ".end", ""];
        var (kind, how) = (kinds[_random.Next(kinds.Length)], _random.Next(3));
        var names = _rig.Target.NamesInUploadOrder(kind);
        var at = _random.Next(names.Length);
        foreach (var name in _random.Next(3) == 0 ? names.Take(at + 1) : names.Skip(at).Take(1))
        {
            Action<string> corrupt = how switch { 0 => _rig.Target.Remove, 1 => _rig.Target.FlipBit, _ => cold => _rig.Target.Cold[cold] = true };
            corrupt(name);
            _flipped.AddRange(how == 1 ? [name] : []);
            (_oracle.WasCorrupted, _oracle.WasDeleted) = (true, _oracle.WasDeleted || how == 0);
            Note($"{name} is {how switch { 0 => "deleted", 1 => "corrupt", _ => "cold" }}");
        }

        await (_random.Next(3) == 0 ? RepairAsync() : Task.CompletedTask);
    }

    // Random corruption seldom hits a base before it becomes the oldest.
    private async Task ExpireCorruptBaseAsync()
    {
        Note("the newest piece is corrupt, and its base expires");
        _rig.Target.FlipBit(_rig.Target.NamesInUploadOrder("/segments/")[^1]);
        _oracle.WasCorrupted = true;
        for (var round = 0; round < 12; round++)
        {
            Put();
            await _rig.RunAsync(1, _rig.Retention / 8);
            await _rig.RunAsync(2);
        }

        await _oracle.CheckRetentionAsync();
    }

    // The audits find any loss within a few rounds, with or without writes. Until a base repairs it, the metrics must show it.
    private async Task RepairAsync()
    {
        var isIdle = _random.Next(2) == 0;
        await SettleAsync();
        Note($"no base can be stored, and the cluster is {(isIdle ? "idle" : "busy")}");
        _fails = static (verb, name) => verb == "PUT" && name.EndsWith(".base", StringComparison.Ordinal);
        for (var round = 0; round < 8; round++)
        {
            if (!isIdle)
            {
                Put();
            }

            await TickAsync(isIdle ? 60 * Minute : Minute);
            await TickAsync(BackupRig.Tick);
        }

        var status = _rig.Leader.Status;
        Assert.True(
            (status.Age > TimeSpan.Zero && status.Revision == 0) || await _oracle.IsPresentRestorableAsync() || status.Age >= Minute,
            $"the present state cannot be restored, with an age of {status.Age} and revision {status.Revision} called restorable");
        await SettleAsync();
        Assert.True(await _oracle.IsPresentRestorableAsync(), "no new base has repaired the loss");
    }

    private async Task RestoreAsync(bool keepsId)
    {
        var index = _random.NextInt64(1, _rig.Entries.Count + 1);
        Note($"the cluster is lost, and restored to entry {index} with {(keepsId ? "its" : "another")} id");
        foreach (var member in _rig.Members)
        {
            await StopAsync(member, isGraceful: false);
        }

        _oracle.NoteRestore(index);
        _rig.ClusterId += keepsId ? 0UL : 1;
        _rig.Rewind(index);
        Elect(AnyMember);
    }

    private async Task UseWrongKeyAsync()
    {
        await StopClonesAsync();
        await SettleAsync();
        var (key, isRestored) = _random.Next(3) switch { 0 => (new BackupKey("wrong"u8), false), 1 => (null, false), _ => ((BackupKey?)null, true) };
        Note(key is null ? "the key file is forgotten" : "the key file is changed");
        await RestartAllAsync(key);
        await (isRestored ? RestoreAsync(keepsId: false) : Task.CompletedTask);
        var names = _rig.Target.Names("");
        var cold = _random.Next(3) switch { 0 => _rig.Target.Names(".run"), 1 when key is null => names, _ => [] };
        Array.ForEach(cold, name => _rig.Target.Cold[name] = true);
        for (var round = 0; round < 4; round++)
        {
            Put();
            await TickAsync(TimeSpan.FromSeconds(15));
        }

        await RestartAllAsync(_rig.Key);
        _rig.Target.Cold.Clear();
        Assert.True(!_rig.Target.Names("").Except(names).Any(), "the cluster has uploaded without the archive's key");
    }

    private async Task RestartAllAsync(BackupKey? key)
    {
        foreach (var member in _rig.Members)
        {
            await StopAsync(member, isGraceful: true);
            member.Key = key;
            member.Restart(0);
        }

        Elect(AnyMember);
    }

    /// <summary>Ends all passing faults, and outlasts every backoff.</summary>
    private async Task SettleAsync()
    {
        Note("the faults pause");
        (_rig.Target.IsDown, _fails, _losesResponse, _uploadTime) = (false, null, null, TimeSpan.Zero);
        _rig.Members.ForEach(static member => member.Reconnect());
        var stopped = _rig.Members.FindAll(static member => member.Uploader is null);
        stopped.ForEach(static member => member.Restart(0));
        if (stopped.Contains(_rig.Leader))
        {
            Elect(_rig.Leader);
        }

        // Until it writes, a cluster cannot be told from its clone.
        if (_clones.Count > 0)
        {
            Put();
        }

        foreach (var seconds in (int[])[5, 1, 61, 1, 1, 1, 1])
        {
            await TickAsync(TimeSpan.FromSeconds(seconds));
        }

        if (!_rig.Target.Cold.IsEmpty && _rig.Leader.Status.Revision == 0 && _rig.Leader.HasLogged("cannot tell whether the archive is encrypted"))
        {
            Note("the operator restores the cold objects, as the leader asks");
            _rig.Target.Cold.Clear();
            await SettleAsync();
        }
    }
}
