using System.Diagnostics.CodeAnalysis;
using ActorEtcd.Client;
using ActorEtcd.Dispatch;
using ActorEtcd.Host.Member.Arbiter;
using ActorEtcd.Host.Member.Backup;
using ActorEtcd.Host.Member.Lifecycle;
using ActorEtcd.Host.Member.Runtime.Duties;
using ActorEtcd.Host.Member.Standby;
using ActorEtcd.Host.Member.Transport;
using ActorEtcd.Log;
using ActorEtcd.Members;
using ActorEtcd.Nodes;
using ActorEtcd.Persistence.Journal;
using ActorEtcd.Raft;
using ActorEtcd.Raft.Serving;
using Akka.Actor;
using Akka.Event;

namespace ActorEtcd.Host.Member.Runtime;

/// <summary>
/// One launch of a member's node: its actors, its duties, its journal and its client listeners. Once it has stopped,
/// no part of it touches the data directory.
/// </summary>
[SuppressMessage("Reliability", "CA1001", Justification = "StopAsync releases everything; a token source without a timer holds no resources.")]
internal sealed partial class MemberLaunch(MemberRuntime member, ActorSystem system, IClientSurface? surface) : ILaunch
{
    private static readonly TimeSpan NameRetryInterval = TimeSpan.FromMilliseconds(10);
    private static readonly TimeSpan ListenerPollInterval = TimeSpan.FromMilliseconds(250);

    private readonly TimeProvider _time = TimeProvider.System;
    private readonly CancellationTokenSource _stopping = new();
    private readonly MemberBackup _backup = new(member.Settings.Backup, system, (level, message) => member.Log(level, message));
    private readonly MemberStandby _standby = new(member.Settings.Standby, (level, message) => member.Log(level, message));
    private ReadinessCheck? _readiness;
    private IActorRef? _root;
    private IActorRef? _duties;
    private LogPlugins? _plugins;
    private MemberStorage? _storage;
    private MembersWriter? _membersWriter;
    private MemberArbiter? _arbiter;
    private Task _running = Task.CompletedTask;
    private volatile EtcdNode? _node;

    /// <summary>Counts the launches in this actor system, from 1.</summary>
    public required int Number { get; init; }

    /// <summary>Whether corruption found at the start leads to recovery. False for a launch that is itself a recovery, to avoid a loop.</summary>
    public required bool MayRecover { get; init; }

    public EtcdNode? Node => _node;

    public ReadinessCheck Readiness => LazyInitializer.EnsureInitialized(ref _readiness, () => new(this));

    MemberSettings ILaunch.Settings => member.Settings;

    MemberStart ILaunch.Start => member.Start;

    MemberLog ILaunch.Log => member.Log;

    TimeProvider ILaunch.Time => _time;

    CancellationToken ILaunch.Stopping => _stopping.Token;

    void ILaunch.Fail(Exception failure) => member.Fail(this, failure);

    Task<MemberReadiness> ILaunch.AskReadinessAsync(ActorEtcd.Members.Member peer, TimeSpan timeout)
        => new RunningCluster(member.Settings.PeerTls, member.Settings.Startup.SourceAddress)
            .AskReadinessAsync(member.Start.ClusterId, peer, timeout);

    /// <summary>Starts the node in the background, once the data directory has been prepared.</summary>
    public void Start(Func<CancellationToken, Task> prepare) => _running = Task.Run(async () =>
    {
        try
        {
            await prepare(_stopping.Token).ConfigureAwait(false);
            await _backup.PrepareAsync(member.Start.ClusterId, member.Settings.Startup.DataDirectory, _stopping.Token).ConfigureAwait(false);
            _stopping.Token.ThrowIfCancellationRequested();
            _node = await StartActorsAsync().ConfigureAwait(false);
            _backup.Start(_node, member.Settings.Startup, member.Settings.AdvertiseClientUrls);
            _standby.Start(_node, failure => member.Fail(this, failure));
            await ServeAsync(_node).ConfigureAwait(false);
        }
        catch (EtcdException refusal) when (refusal.Error == EtcdError.Stopped)
        {
            // The root actor reports its own failure.
        }
        catch (OperationCanceledException) when (_stopping.IsCancellationRequested)
        {
            // The launch is stopping.
        }
        catch (Exception failure)
        {
            member.Fail(this, failure);
        }
    });

    private async Task<EtcdNode> StartActorsAsync()
    {
        var settings = Wire();
        await RetireReplacedPairsAsync(settings.Raft).ConfigureAwait(false);
        _duties = system.ActorOf(DutiesActor.Props(this, Readiness), $"duties-{Number}");
        var started = new Pending<EtcdNode>();
        for (var tries = StopTimeout / NameRetryInterval; _root is null; tries--)
        {
            try
            {
                _root = system.ActorOf(EtcdActor.Props(settings, new NodeStarter(started)), EtcdActor.Name);
            }
            catch (InvalidActorNameException) when (tries > 0)
            {
                // Akka frees the previous root's name shortly after notifying its watchers.
                await Task.Delay(NameRetryInterval, _time, _stopping.Token).ConfigureAwait(false);
            }
        }

        return await started.Completion.AsTask().Observed().WaitAsync(_stopping.Token).ConfigureAwait(false);
    }

    private EtcdSettings Wire()
    {
        var start = member.Start;
        _plugins = MemberHocon.PluginsFor(system, Number);
        if (member.Settings.UnsafeNoFsync)
        {
            member.Log(
                LogLevel.WarningLevel,
                "UNSAFE: --unsafe-no-fsync is set. A power failure or a crash of this machine loses acknowledged writes and can corrupt the data of the whole cluster");
        }

        _storage = new MemberStorage(start.Directory, Fail, member.Settings.UnsafeNoFsync);
        _membersWriter = new MembersWriter(start.Directory, member.Log, _time);

        // With the seed of an earlier launch, the leader would drop this launch's proposals as duplicates.
        var ofRun = member.Settings with { RandomSeed = member.Settings.RandomSeed ^ (Number - 1) };
        var config = system.Settings.Config;
        var settings = NodeSettingsBuilder.Build(ofRun, start, member.Peers, _storage.Segments, config, Fail) with
        {
            Log = _plugins,
            EarlierMemoryQuotaBytes = MemoryQuotaActor.ReadSaved(start.Directory),
            MembersChanged = _membersWriter.Changed,
            OnLogRegained = () => member.Log(LogLevel.InfoLevel, "recovered the log from the other members; this member votes again"),
            OnRemoved = () => _duties!.Tell(new DutiesActor.Leave(), ActorRefs.NoSender),
            Reachability = new PeerReachability { Changed = member.Settings.IsEmbedded ? null : LogReachability },
        };
        _storage.Connect(settings, WalServices.Get(system), member.Log, surface);
        _arbiter = ArbiterOf(settings.Raft, start.ClusterId);
        _arbiter?.LoneStart = LoneStartOf(start.Known.Find(start.Self));
        var raft = settings.Raft with { HeartbeatTimer = ThreadTimer.Start, Arbiter = _arbiter };
        settings = _backup.Attach(settings with { Raft = raft });
        return surface?.Instrument(settings, start.Known) ?? settings;
    }

    private MemberArbiter? ArbiterOf(RaftSettings raft, ulong clusterId) => member.Settings switch
    {
        { Records: { } store } => new(store, clusterId, () => _node),
        { Arbiter: { } place } => MemberArbiter.Of(place, raft, clusterId, () => _node),
        _ => null,
    };

    private async Task ServeAsync(EtcdNode node)
    {
        var published = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        _duties!.Tell(new DutiesActor.Publish(node, published.SetResult), ActorRefs.NoSender);
        var listening = surface?.ListenAsync(node, Readiness.SurveyOf(node), _backup, _standby);
        await (listening ?? Task.CompletedTask).ConfigureAwait(false);
        member.Notify(this, static host => host.OnListening());
        await node.Serving.WaitAsync(static state => state == ServingState.Serving, _stopping.Token).ConfigureAwait(false);
        await _standby.RefuseOwnDataAsync(_stopping.Token).ConfigureAwait(false);
        Readiness.BeganToServe();
        if (member.Settings.IsEmbedded)
        {
            // An application has no other endpoint to try, so its first requests wait for a quorum instead of timing out.
            await AwaitQuorumAsync(node).ConfigureAwait(false);
        }

        member.Notify(this, host => host.OnServing(node));
        await published.Task.WaitAsync(_stopping.Token).ConfigureAwait(false);
        _duties.Tell(new DutiesActor.BeginUpkeep(node), ActorRefs.NoSender);
        await Task.WhenAll(ApplyUsersAsync(), ReportReadyAsync()).ConfigureAwait(false);
    }

    private Task ApplyUsersAsync() => surface?.ApplyUsersAsync(_stopping.Token) ?? Task.CompletedTask;

    // Meanwhile the member votes, and its certificate can be replaced without a restart.
    private async Task ReportReadyAsync()
    {
        while (surface?.ListenerProblem is not null)
        {
            await Task.Delay(ListenerPollInterval, _time, _stopping.Token).ConfigureAwait(false);
        }

        member.Notify(this, static host => host.OnReady());
    }

    private async Task AwaitQuorumAsync(EtcdNode node)
    {
        while (true)
        {
            try
            {
                await node.LinearizeAsync().AsTask().Observed().WaitAsync(_stopping.Token).ConfigureAwait(false);

                // The read can complete just before the verdict changes, which the application's health check reads.
                await node.Serving.SettleAsync(RequestClass.Read, node.Settings.Raft.Grace, _stopping.Token)
                    .ConfigureAwait(false);
                return;
            }
            catch (EtcdException refusal) when (refusal.Error != EtcdError.Stopped)
            {
                // No leader yet. The read has waited for its timeout, so no backoff is needed.
            }
        }
    }

    private void LogReachability(MemberId peer, bool isReachable)
    {
        member.Log(isReachable ? LogLevel.InfoLevel : LogLevel.WarningLevel, isReachable ? "peer became active" : "peer became inactive", ("peer-id", peer.ToString()));
        if (isReachable)
        {
            // Entry scripts take this line as proof of membership. An open connection is none: peers accept a removed member's, to notify it.
            member.Log(
                LogLevel.InfoLevel,
                "established TCP streaming connection with remote peer",
                ("local-member-id", member.Start.Self.ToString()),
                ("remote-peer-id", peer.ToString()));
        }
    }

    private void Fail(string reason) => member.Fail(this, new NodeFailedException(reason));
}
