using ActorEtcd.Nodes;
using Akka.Actor;
using Akka.Event;
using PersistenceProvider = Akka.Persistence.Persistence;

namespace ActorEtcd.Host.Member.Runtime;

/// <content>
/// Stopping, in this order: duties, leadership, client listeners, standby and backup, actors, journal, background file
/// writes. A duty that is writing a file is awaited only at the end.
/// </content>
internal sealed partial class MemberLaunch
{
    private static readonly TimeSpan StopTimeout = TimeSpan.FromSeconds(4);

    private readonly Lock _gate = new();
    private Task? _drained;
    private Task? _backupStopped;
    private volatile Task? _stopped;

    public bool IsStopping => _stopped is not null;

    // An embedded node stops within the last phase of CoordinatedShutdown, which lasts ten seconds by default.
    private TimeSpan DrainTimeout => TimeSpan.FromSeconds(member.Settings.IsEmbedded ? 2 : 5);

    /// <summary>Transfers leadership, closes the client listeners and uploads the end of the backup, once. The actors keep running.</summary>
    public async Task DrainAsync()
    {
        await DrainAsync(transfersLeadership: !IsStopping).ConfigureAwait(false);
        if (!IsStopping && _node is not null && !member.SystemEnded.IsCompleted)
        {
            await StopBackupAsync(isGraceful: true).ConfigureAwait(false);
        }
    }

    /// <summary>Stops everything, once. A failed node cannot stop gracefully: its actors stop first, so that they serve nothing more.</summary>
    public Task StopAsync(bool isGraceful)
    {
        lock (_gate)
        {
            return _stopped ??= Task.Run(() => StopOnceAsync(isGraceful && !member.SystemEnded.IsCompleted));
        }
    }

    private Task DrainAsync(bool transfersLeadership)
    {
        lock (_gate)
        {
            return _drained ??= Task.Run(async () =>
            {
                await CancelStartAsync().ConfigureAwait(false);
                var isOrderlyStop = transfersLeadership && _node is not null;
                if (isOrderlyStop)
                {
                    _storage?.Segments.Summaries?.ClearMarker();
                }

                var lingering = transfersLeadership ? LetPeerStopAsync() : Task.CompletedTask;
                await (transfersLeadership ? TransferLeadershipAsync() : Task.CompletedTask).ConfigureAwait(false);
                await (surface?.DrainAsync(DrainTimeout) ?? Task.CompletedTask).ConfigureAwait(false);
                await lingering.ConfigureAwait(false);
            });
        }
    }

    private async Task CancelStartAsync()
    {
        await _stopping.CancelAsync().ConfigureAwait(false);
        await _running.ConfigureAwait(false);

        // Requests that wait for the member to serve would hold up the drain.
        _node?.Serving.Close();
    }

    private async Task StopOnceAsync(bool isGraceful)
    {
        await CancelStartAsync().ConfigureAwait(false);
        isGraceful &= _node is not null;
        if (isGraceful)
        {
            await DrainAsync(transfersLeadership: true).ConfigureAwait(false);
            await StopBackupAndStandbyAsync(isGraceful).ConfigureAwait(false);
            _root!.Tell(StopNode.Instance);
            await TerminationOf(_root!).WaitAsync(StopTimeout).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        if (_root is not null)
        {
            await StopActorAsync(() => _root).ConfigureAwait(false);
            await StopActorAsync(() => PersistenceProvider.Instance.Apply(system).SnapshotStoreFor(_plugins!.Snapshots)).ConfigureAwait(false);
            await StopActorAsync(() => PersistenceProvider.Instance.Apply(system).JournalFor(_plugins!.Journal)).ConfigureAwait(false);
        }

        if (!isGraceful)
        {
            await StopBackupAndStandbyAsync(isGraceful).ConfigureAwait(false);
        }

        await DrainAsync(transfersLeadership: false).ConfigureAwait(false);
        if (surface is not null)
        {
            await surface.DisposeAsync().ConfigureAwait(false);
        }

        if (_duties is not null)
        {
            await StopActorAsync(() => _duties).ConfigureAwait(false);
        }

        if (_membersWriter is not null)
        {
            await _membersWriter.DisposeAsync().ConfigureAwait(false);
        }

        _arbiter?.Dispose();
        _storage?.Dispose();
    }

    private Task StopBackupAndStandbyAsync(bool isGraceful) => Task.WhenAll(_standby.StopAsync(isGraceful), StopBackupAsync(isGraceful));

    private Task StopBackupAsync(bool isGraceful)
    {
        lock (_gate)
        {
            return _backupStopped ??= Task.Run(() => _backup.StopAsync(isGraceful));
        }
    }

    private async Task TransferLeadershipAsync()
    {
        _node?.DeclineLeadership();
        if (_node is not { Members.Members.Count: > 1 } node || node.Status.Leader != node.Settings.Raft.Id || system.WhenTerminated.IsCompleted)
        {
            return;
        }

        await ReadmitPeerAsync(node).ConfigureAwait(false);
        try
        {
            var failure = await node.TransferLeadershipAsync(MemberId.None, 2 * member.Settings.ElectionTimeout).ConfigureAwait(false);
            member.Log(LogLevel.InfoLevel, failure is null ? "leadership transfer finished" : $"leadership transfer failed: {failure}");
        }
        catch (AskTimeoutException)
        {
            member.Log(LogLevel.WarningLevel, "leadership transfer timed out");
        }
    }

    // No timeout: the next launch must not open files that this actor may still write.
    private Task StopActorAsync(Func<IActorRef> find)
    {
        IActorRef actor;
        try
        {
            actor = find();
        }
        catch (Exception)
        {
            // A plug-in that could not be created has already failed the start.
            return Task.CompletedTask;
        }

        ((IInternalActorRef)actor).Stop();
        return TerminationOf(actor);
    }

    private Task TerminationOf(IActorRef actor)
        => member.SystemEnded.IsCompleted ? Task.CompletedTask : Task.WhenAny(actor.WatchAsync(), member.SystemEnded);
}
