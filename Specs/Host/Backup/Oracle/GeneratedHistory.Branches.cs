using ActorEtcd.Messages;

namespace ActorEtcd.Specs.Host.Backup.Oracle;

/// <summary>Sequences that leave two branches of one cluster. Single random faults almost never line up so.</summary>
internal sealed partial class GeneratedHistory
{
    // The leader lacks the URL, and the follower that stands in falls so far behind that it needs a checkpoint.
    private async Task LagStandInAsync()
    {
        await SettleAsync();
        Note("the leader runs without a backup URL");
        await StopAsync(_rig.Leader, isGraceful: false);
        Elect(_rig.Leader);
        await WriteForAsync(rounds: 8);
        var lagging = _rig.Members.First(member => member != _rig.Leader);
        Note($"member {lagging.Rank} is cut off");
        lagging.Belief = lagging.Leadership;
        await WriteForAsync(_random.Next(4, 16));
        Note($"member {lagging.Rank} installs a checkpoint");
        lagging.InstallCheckpoint();
        await WriteForAsync(_random.Next(1, 4));
        await CheckAsync(times: 2);
    }

    private async Task WriteForAsync(int rounds)
    {
        for (var round = 0; round < rounds; round++)
        {
            Put();
            await TickAsync(TimeSpan.FromSeconds(_random.Next(2, 5)));
        }
    }

    // Copies of the stopped members' directories are put back, so the cluster repeats terms and positions.
    private async Task RollBackAsync()
    {
        await StopClonesAsync();
        await SettleAsync();
        Write(_random.Next(3));
        if (_random.Next(2) == 0)
        {
            Commit(new AlarmRequest(AlarmAction.Get, MemberId.None, AlarmType.None));
        }

        await StopAllAsync();
        var (index, term) = (_rig.Entries.Count, _rig.Term);
        Note("the cluster stops, is copied and starts");
        _rig.RollBack(index, term);
        var changesKeys = _random.Next(2) == 0;

        // Each leader adds a run, and an uploader reads only the newest ones at first.
        for (var leaders = _random.Next(3) == 0 ? _random.Next(10, 18) : 1; leaders > 0; leaders--)
        {
            Elect(AnyMember);
            await (changesKeys ? WriteForAsync(_random.Next(1, 3)) : ChangeNoKeyAsync());
        }

        await StopAllAsync();

        Note($"the cluster is rolled back to entry {index}");
        _oracle.NoteRestore(index);
        _rig.RollBack(index, term);
        await ResumeAsync();
        await _oracle.CheckDefaultIsPresentAsync();
        await _oracle.CheckRollbackIsReportedAsync(index);
    }

    private Task ChangeNoKeyAsync()
    {
        Commit(_random.Next(3) switch
        {
            0 => new CompactionRequest(_rig.Leader.Position.Revision),
            1 => new AuthRequest.RoleAdd($"role{_random.Next()}"),
            _ => new AlarmRequest(AlarmAction.Get, MemberId.None, AlarmType.None),
        });
        return TickAsync(TimeSpan.FromSeconds(1));
    }

    // Before anything is uploaded, health checks may take the cluster past the abandoned tip.
    private async Task ResumeAsync()
    {
        Elect(AnyMember);
        for (var checks = _random.Next(4); checks > 0; checks--)
        {
            Commit(new AlarmRequest(AlarmAction.Get, MemberId.None, AlarmType.None));
        }

        var (leader, how) = (_rig.Leader, _random.Next(3));
        if (how == 0)
        {
            Note("the leader crashes before its first upload");
            await StopAsync(leader, isGraceful: false);
            leader.Restart(_random.Next(2) * leader.Store.Index);
            Elect(leader);
        }
        else if (how == 1 && _rig.Members.Count > 1)
        {
            Note("the leader runs without a backup URL");
            await StopAsync(leader, isGraceful: false);
            await TickAsync(TimeSpan.FromSeconds(1));
            await TickAsync(TimeSpan.FromSeconds(20));
        }

        await TickAsync(TimeSpan.FromSeconds(1));
        await TickAsync(TimeSpan.FromSeconds(1));
    }

    private async Task StopAllAsync()
    {
        foreach (var member in _rig.Members.OrderBy(_ => _random.Next()).ToList())
        {
            await StopAsync(member, isGraceful: true);
        }
    }
}
