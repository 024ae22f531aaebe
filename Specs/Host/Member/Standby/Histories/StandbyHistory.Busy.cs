using ActorEtcd.Messages;

namespace ActorEtcd.Specs.Host.Member.Standby.Histories;

/// <summary>A source that never stops writing, and that compacts several times during each download.</summary>
internal sealed partial class StandbyHistory
{
    public const long SpoolBytesMax = 8192;

    private const int CompactionSeconds = 2;
    private const int DownloadSeconds = 4 * CompactionSeconds;

    private int _failingProbes;

    public TimeSpan DownloadTime { get; private set; }

    public bool AreWatchesCut { get; private set; }

    public bool AreResponsesOversized { get; private set; }

    public HashSet<object> OpenStreams { get; } = [];

    private bool HasFiles => Directory.EnumerateFiles(_directory).Any();

    /// <summary>Whether the next read on the connection of a watch meets an election.</summary>
    public bool FailsProbe() => _failingProbes > 0 && _failingProbes-- > 0;

    public void CopyBusySource(bool changesUsers, long historyMax = long.MaxValue)
    {
        JoinBusySource(changesUsers, historyMax);
        Finish();
    }

    public void ChangeUsersOfBusySource()
    {
        Source.ReplaceEvent();
        var standby = StartAndLoad();
        standby.HasNoOutage = true;
        RunBusy(CompactionSeconds);
        Source.AddUser();
        RequireProgress(standby, 3 * DownloadSeconds, downloads: 2);
        Finish();
    }

    public void EnableAuthAtBusySource()
    {
        Source.AddRoot();
        Source.ReplaceEvent();
        var standby = StartAndLoad();
        standby.HasNoOutage = true;
        RunBusy(CompactionSeconds);
        Source.Administer(new AuthRequest.Enable());
        RequireProgress(standby, 3 * DownloadSeconds, downloads: 2);
        Finish();
    }

    public void LoseWatchDuringFirstCopy()
    {
        var standby = StartLate(long.MaxValue);
        AreWatchesCut = true;
        RunBusy(CompactionSeconds);
        AreWatchesCut = false;
        RequireProgress(standby, 14 * DownloadSeconds, downloads: 2);
        Finish();
    }

    public void ElectDuringFirstCopy()
    {
        var standby = StartLate(long.MaxValue);
        _failingProbes = 2;
        RequireProgress(standby, 2 * DownloadSeconds, downloads: 1);
        Require(_failingProbes == 0, "script misses its case", "the watch was not probed");
        Finish();
    }

    public void SendOversizedResponsesDuringFirstCopy()
    {
        var standby = StartLate(long.MaxValue);
        AreResponsesOversized = true;
        RequireProgress(standby, 14 * DownloadSeconds, downloads: 2);
        AreResponsesOversized = false;
        Finish();
    }

    public void ChangeUsersWhileGapIsClosed()
    {
        Source.PutAndBeat();
        var standby = StartAndLoad();
        Clock.Run(TimeSpan.FromSeconds(1));
        Source.DropConnections();
        Source.PutAndBeat();
        Source.Compact(Source.Now.Revision);
        standby.HasNoOutage = true;
        RunBusy(2 * CompactionSeconds);
        Source.AddUser();
        RequireProgress(standby, 4 * DownloadSeconds, downloads: 3);
        Finish();
    }

    public void RestoreDeletedUserBehindProxy()
    {
        Source.Administer(new AuthRequest.UserAdd("dismissed", "aGFzaA=="));
        var backup = Source.Now;
        Source.Administer(new AuthRequest.UserDelete("dismissed"));
        Source.ReplaceEvent();
        var standby = StartAndLoad();
        Clock.Run(TimeSpan.FromSeconds(1));

        // The events of the restored source then wait for the users, and do not reveal it.
        standby.LoginRefusal = SimLink.LoginRefusals[0];
        Clock.Run(TimeSpan.FromSeconds(6));
        Source.Restore(backup, bumps: false, keepsId: true, keepsConnections: true);
        RunBusy(2 * CompactionSeconds);
        standby.LoginRefusal = null;
        RunBusy(4 * DownloadSeconds);
        Require(standby.Auth.FindUser("dismissed") is null, "standby takes a restored source's users", "dismissed");
        Require(standby.Phase == StandbyPhase.Diverged, "restore is not reported", $"{standby.Phase}");
        Finish();
    }

    public void RefuseLoginAtBusySource()
    {
        Source.ReplaceEvent();
        var standby = StartAndLoad();
        RunBusy(CompactionSeconds);
        standby.LoginRefusal = SimLink.LoginRefusals[0];
        RunBusy(120);
        var bytes = Directory.GetFiles(_directory).Sum(static file => new FileInfo(file).Length);
        Require(bytes is > SpoolBytesMax / 2 and <= SpoolBytesMax, "waiting events ignore their limit", $"{bytes} B");
        Finish();
    }

    private void JoinBusySource(bool changesUsers, long historyMax = long.MaxValue)
    {
        var standby = StartLate(historyMax);
        if (changesUsers)
        {
            Source.AddUser();
        }

        // A source that was restored with a bump may cost a download for its hashes.
        var downloads = 1 + (changesUsers ? 1 : 0) + (Source.Marker > 0 ? 1 : 0);
        RequireProgress(standby, (downloads + 1) * DownloadSeconds, downloads);
    }

    /// <summary>Returns during its first download.</summary>
    private SimStandby StartLate(long historyMax)
    {
        RunBusy(CompactionSeconds);
        var standby = new SimStandby(this, "late", Source) { HasNoOutage = true, HistoryMax = historyMax };
        Standbys.Add(standby);
        standby.Start();
        RunBusy(CompactionSeconds);
        return standby;
    }

    private void RequireProgress(SimStandby standby, int seconds, int downloads)
    {
        RunBusy(seconds);
        var lag = Source.StalenessAt(standby.View.Revision);
        Require(lag <= TimeSpan.FromSeconds(CompactionSeconds), "standby does not catch up under load", $"{lag}");
        Require(standby.Downloads <= downloads, "busy source is downloaded repeatedly", $"{standby.Downloads} times");
        (DownloadTime, standby.HasNoOutage) = (TimeSpan.Zero, false);
    }

    // Like Kubernetes, it compacts to the revision that it had one interval ago.
    private void RunBusy(int seconds)
    {
        DownloadTime = TimeSpan.FromSeconds(DownloadSeconds);
        for (var passed = 0; passed < seconds; passed += CompactionSeconds)
        {
            var revision = Source.Now.Revision;
            for (var write = 0; write < 2 * CompactionSeconds; write++)
            {
                Source.ReplaceEvent();
                Clock.Run(TimeSpan.FromSeconds(0.5));
            }

            Source.Compact(revision);
        }
    }
}
