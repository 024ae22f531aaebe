namespace ActorEtcd.Specs.Host.Backup.Oracle;

/// <summary>Rare sequences, spelled out so that no change of the generator loses them.</summary>
internal sealed partial class GeneratedHistory
{
    private static readonly TimeSpan Second = TimeSpan.FromSeconds(1);

    public async Task StepBackAndExpireAsync()
    {
        await PutEachAsync(10 * Second, times: 30);
        var (at, by) = (Now, Step(_rig.Members, -4 * Minute));
        await ArchiveStepAsync(at, by, writes: 1);
        for (var round = 0; round < 12; round++)
        {
            await PutEachAsync(10 * Second, times: 3);
            await _oracle.CheckTimeAsync(at - Second);
            await CheckAsync(times: 2);
        }
    }

    public async Task StepBackRestartAndExpireAsync()
    {
        // Archived times never decrease, so only a step into an idle period gives later writes the repeated times.
        await PutEachAsync(10 * Second, times: 3);
        await TickAsync(5 * Minute);
        var (at, by) = (Now, Step(_rig.Members, -4 * Minute));
        await ArchiveStepAsync(at, by, writes: 1);
        await PutEachAsync(10 * Second, times: 11);
        await PutEachAsync(3 * Second, times: 2);
        await RestartAllAsync(key: null);
        await PutEachAsync(10 * Second, times: 30);
        for (var time = at - Second; time > at + by; time -= 2 * Second)
        {
            await _oracle.CheckTimeBeforeColdStartAsync(time);
        }
    }

    public async Task StepForwardAndRestartAsync()
    {
        await PutEachAsync(Second, times: 3);
        await ArchiveStepAsync(Now, Step(_rig.Members, Minute), writes: 0);
        await RestartAllAsync(key: null);
    }

    public async Task CorruptHeaderOfEmptyBranchAsync()
    {
        await PutEachAsync(Second, times: 3);
        Put();
        _fails = static (verb, name) => verb == "PUT" && name.Contains("/log/", StringComparison.Ordinal);
        await StopAsync(_rig.Members[2], isGraceful: true);
        _rig.Target.FlipBit(_rig.Target.NamesInUploadOrder(".run")[^1]);
        _oracle.WasCorrupted = true;
        await SettleAsync();
        await _oracle.IsPresentRestorableAsync();
    }

    public async Task ReturnFirstStandInAsync()
    {
        await ReplaceStandInAsync();
        _rig.Members[1].Reconnect();
        await PutEachAsync(Second, times: 2);
    }

    public async Task UploadTwiceWithTwoClocksAsync()
    {
        Step([_rig.Members[2]], 5 * Second);
        await ReturnFirstStandInAsync();
        await PutEachAsync(Second / 2, times: 16);
        var time = Now - Second;
        await StopAsync(_rig.Members[1], isGraceful: false);
        await PutEachAsync(Second, times: 2);
        await _oracle.CheckTimeAsync(time);
    }

    public async Task FillGapFromBranchAndExpireAsync()
    {
        await ReplaceStandInAsync();
        _rig.Members[1].InstallCheckpoint();
        await PutEachAsync(Second, times: 4);
        await StopAsync(_rig.Members[2], isGraceful: false);
        await PutEachAsync(Second, times: 4);
        await _oracle.CheckLossesAsync();
        await PutEachAsync(_rig.Retention / 20, times: 30);
    }

    public async Task CutOffLeaderBeyondRetentionAsync()
    {
        await PutEachAsync(Second, times: 3);
        Partition(_rig.Leader);
        await PutEachAsync(_rig.Retention / 8, times: 24);
        await StopAsync(_rig.Leader, isGraceful: false);
        await TickAsync(Second);
        await CheckAsync(times: 2);
    }

    public async Task UploadFromCutOffFollowerAsync()
    {
        await PutEachAsync(Second, times: 3);
        await StopAsync(_rig.Leader, isGraceful: false);
        Elect(_rig.Members[1]);
        Put();
        var (time, follower) = (Now.AddTicks(1), _rig.Members[2]);
        Put();
        Partition(follower);

        // The leader's uploader is stalled meanwhile.
        for (var round = 0; round < 6; round++)
        {
            _rig.Clock.Advance(6 * Second);
            await follower.Uploader!.StepAsync();
            await follower.Uploader.Settled;
        }

        await PutEachAsync(Second, times: 3);
        await _oracle.CheckTimeAsync(time);
    }

    // The leader lacks the URL. Member 1 stands in and is cut off, so member 2 stands in too.
    private async Task ReplaceStandInAsync()
    {
        await StopAsync(_rig.Leader, isGraceful: false);
        await PutEachAsync(Second, times: 18);
        Partition(_rig.Members[1]);
        await PutEachAsync(Second, times: 36);
    }

    // Retention waits for a step that starts no base.
    private async Task PutEachAsync(TimeSpan interval, int times)
    {
        for (var round = 0; round < times; round++)
        {
            Put();
            await TickAsync(interval / 2);
            await TickAsync(interval / 2);
        }
    }
}
