using ActorEtcd.Messages;
using ActorEtcd.Specs.Actors.Apply;

namespace ActorEtcd.Specs.Host.Backup.Oracle;

/// <summary>Copies of the cluster that run beside it. They share its target, that target's faults, and the clock of its first member.</summary>
internal sealed partial class GeneratedHistory
{
    private const int ClonesMax = 2;

    private readonly List<BackupRig> _clones = [];

    /// <summary>The clone whose uploader is at work; null for the cluster's own.</summary>
    private BackupRig? _runningClone;

    private async Task DisturbClonesAsync()
    {
        if (_clones.Count == 0 || (_clones.Count < ClonesMax && _random.Next(4) == 0))
        {
            await CloneAsync();
            return;
        }

        var (clone, restarts) = (_clones[_random.Next(_clones.Count)], _random.Next(3) > 0);
        Note($"clone {_clones.IndexOf(clone)} {(restarts ? "restarts" : "stops")}");
        await AsCloneAsync(clone, () => clone.Leader.StopAsync(isGraceful: _uploadTime == TimeSpan.Zero && _random.Next(2) == 0));
        if (restarts)
        {
            clone.Leader.Restart(_random.Next(3) == 0 ? _random.NextInt64(clone.Entries.Count + 1) : 0);
            clone.Elect(0);
        }
    }

    // Only the copy of an idle cluster can continue its tip, so the cluster mostly pauses before and after.
    private async Task CloneAsync()
    {
        await (_random.Next(4) > 0 ? SettleAsync() : Task.CompletedTask);
        _rig.Clock.Advance(TimeSpan.FromMilliseconds(10));
        var clone = _rig.Clone(_random.Next(3) == 0 ? _rig.Retention : _random.Next(1, 5) * Minute / 2);
        var history = _oracle.AddClone(clone);
        clone.Committed = () => history.States.Add(TrueState.Of(clone.Leader.Store.Applier, clone.Leader.Position, Now, Now));
        clone.Committed();
        Note($"clone {_clones.Count} starts with a retention of {clone.Retention}");

        // It knows as little of an unarchived step of the clock as a member that has restarted.
        _oracle.NoteStop();
        _clones.Add(clone);
        for (var round = _random.Next(8); round > 0; round--)
        {
            await TickAsync(TimeSpan.FromSeconds(_random.Next(1, 20)));
        }

        // The cluster may stay idle until the clone's retention has passed its last state.
        var outlasts = _rig.Retention > TimeSpan.Zero && _random.Next(3) == 0;
        for (var round = 0; outlasts && round < 16; round++)
        {
            await TickAsync(round % 2 == 0 ? (_rig.Retention + clone.Retention) / 4 : BackupRig.Tick);
        }

        await (outlasts || _random.Next(3) == 0 ? CheckAsync(times: 2) : Task.CompletedTask);
    }

    private async Task TickClonesAsync()
    {
        foreach (var clone in _clones.Where(static clone => clone.Leader.Uploader is not null))
        {
            for (var writes = _random.Next(5); writes > 0; writes--)
            {
                _rig.Clock.Advance(TimeSpan.FromMilliseconds(_random.Next(3, 50)));
                clone.Commit(_random.Next(8) == 0 ? new AuthRequest.RoleAdd($"clone{_random.Next()}") : AppliedStore.Put($"key/{_random.Next(8)}", $"clone{_random.Next()}"));
            }

            await AsCloneAsync(clone, () => clone.RunAsync(1, TimeSpan.Zero));
        }
    }

    private Task StopClonesAsync() => Task.WhenAll(_clones.Select(static clone => clone.Leader.StopAsync(isGraceful: false)));

    private async Task AsCloneAsync(BackupRig clone, Func<Task> work)
    {
        _runningClone = clone;
        await work();
        _runningClone = null;
    }
}
