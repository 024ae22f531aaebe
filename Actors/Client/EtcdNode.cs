using System.Collections.Immutable;
using ActorEtcd.Apply;
using ActorEtcd.Dispatch;
using ActorEtcd.Members;
using ActorEtcd.Messages;
using ActorEtcd.Nodes;
using ActorEtcd.Raft;
using ActorEtcd.Raft.Shell;
using ActorEtcd.Store;
using ActorEtcd.Watch;
using Akka.Actor;

namespace ActorEtcd.Client;

/// <summary>
/// The thread-safe, task-based API of a running node. A write completes once a quorum has fsynced it and this member has applied it.
/// Failures are <see cref="EtcdException"/>s; after a timeout a write may still take effect. Credentials are checked while auth is
/// enabled.
/// </summary>
public sealed partial class EtcdNode
{
    private readonly RunningNode _running;
    private readonly WriteAdmission _admission;

    internal EtcdNode(RunningNode running)
    {
        _running = running;
        _reads = new("linearizable reads in progress", Math.Max(1, Settings.Requests.PendingMax / 2));
        _largeReads = new LargeReads(Settings.HeapBytes, LargeReadsMax, new(Settings.TimesOfThread));
        _mediumReads = new("reads of many keys in progress") { Cpus = new(Settings.TimesOfThread) };
        running.Views.Held.BytesMax
            = Settings.HeapBytes > 0 ? MemoryPlan.OldViews.Of(Settings.HeapBytes) : long.MaxValue;
        var copies = new CopiedValues(this, running.Status.Checkpoints, retry => running.Actors.Requests.Tell(retry));
        _admission = new WriteAdmission(this, running.Actors, copies);
        Compactor = new QuotaCompactor(this, running.Actors);
    }

    internal QuotaCompactor Compactor { get; }

    internal EtcdSettings Settings => _running.Settings;

    /// <summary>The newest published view of the store.</summary>
    internal StoreView View => _running.Views.Current;

    internal ViewSource Views => _running.Views;

    public RaftStatus Status => _running.Status.Current;

    public MemberTable Members => _running.Replicated.Members;

    public ImmutableSortedSet<AlarmMember> Alarms => _running.Replicated.Alarms;

    /// <summary>The etcd versions of the members and of the cluster.</summary>
    internal ClusterVersions Versions => _running.Replicated.Versions;

    public long AppliedIndex => _running.Replicated.AppliedIndex;

    /// <summary>The number of pending commands.</summary>
    public long PendingCommands => _running.Counters.Pending;

    /// <summary>The number of commands that were refused under load, abandoned or timed out, since the start.</summary>
    public long FailedCommands => _running.Counters.Failed;

    /// <summary>The number of linearizable reads that timed out, since the start.</summary>
    public long FailedReads => _running.Counters.FailedReads;

    /// <summary>The number of read rounds that were refused, and reads that timed out, since the start.</summary>
    public long SlowReads => _running.Counters.SlowReads;

    /// <summary>Heartbeats that this leader sent late, since the start.</summary>
    public long LateHeartbeats => _running.Status.LateHeartbeats;

    /// <inheritdoc cref="RaftStatusHolder.HeartbeatDelay"/>
    internal TimeSpan HeartbeatDelay => _running.Status.HeartbeatDelay;

    /// <inheritdoc cref="RaftStatusHolder.ExpectsLeader"/>
    internal bool ExpectsLeader => _running.Status.ExpectsLeader;

    /// <summary>Checksums of recent entries, for divergence checks.</summary>
    internal AppliedSums Sums => _running.Replicated.Sums;

    /// <summary>Operation counters since start.</summary>
    internal ApplyCounters Applied => _running.Replicated.Counters;

    public ValueTask<OpResult> AlarmAsync(AlarmRequest request) => AlarmAsync(request, caller: null);

    internal ValueTask<OpResult> AlarmAsync(AlarmRequest request, Caller? caller) => SubmitAsync(request, caller: caller);

    /// <summary>Publishes this member's name, client URLs and version through the log.</summary>
    internal async ValueTask<OpResult> PublishAsync(string name, ImmutableArray<string> clientUrls)
    {
        var request = new MemberAttributesRequest(Settings.Raft.Id, name, clientUrls) { ServerVersion = Settings.ServerVersion };
        var result = await SubmitAsync(request).ConfigureAwait(false);
        InheritState();
        Serving.Published();
        return result;
    }

    /// <summary>Starts a downgrade to the target version; null cancels the current one.</summary>
    public ValueTask<OpResult> DowngradeAsync(Version? target) => DowngradeAsync(target, caller: null);

    internal ValueTask<OpResult> DowngradeAsync(Version? target, Caller? caller) => SubmitAsync(new DowngradeRequest(target), caller: caller);

    /// <summary>Reclaims the disk space of compacted revisions on this member, without blocking requests.</summary>
    public ValueTask<bool> DefragmentAsync()
    {
        var done = new Pending<bool>();
        _running.Actors.Apply.Tell(new Defragment(done));
        return done.Completion;
    }

    /// <summary>Opens a stream of watchers; the actor takes <see cref="CreateWatch"/>, <see cref="CancelWatch"/> and <see cref="RequestProgress"/>, and is stopped to end it.</summary>
    internal ValueTask<IActorRef> OpenWatchStreamAsync(IWatchSink sink)
    {
        RefuseWhileLoading();
        var reply = new Pending<IActorRef>();
        _running.Actors.Watch.Tell(new OpenWatchStream(sink, reply));
        return reply.Completion;
    }

    /// <summary>Transfers leadership to a voter, or to the best other one if the target is none.</summary>
    /// <returns>Null on success, otherwise the reason for the failure.</returns>
    public async Task<string?> TransferLeadershipAsync(MemberId target, TimeSpan timeout)
    {
        var response = await _running.Actors.Raft.Ask<object>(new TransferLeadership(target), timeout).ConfigureAwait(false);
        return response is LeadershipTransferFailed failed ? failed.Reason.ToString() : null;
    }

    /// <summary>Transfers leadership to the best other voter, and tells an actor the outcome.</summary>
    internal void TransferLeadership(IActorRef requester)
        => _running.Actors.Raft.Tell(new TransferLeadership(MemberId.None), requester);

    /// <inheritdoc cref="HealthMessage.Stopping"/>
    internal void DeclineLeadership() => _running.Actors.Raft.Tell(new HealthMessage.Stopping());

    /// <summary>Everything replicated at one moment, for an export. Holding it keeps its segments in memory maps.</summary>
    internal ValueTask<CapturedState> CaptureStateAsync()
    {
        var reply = new Pending<CapturedState>();
        _running.Actors.Apply.Tell(new CaptureState(reply));
        return reply.Completion;
    }

    /// <summary>Takes a checkpoint soon, so that the next start has little to replay.</summary>
    internal void CheckpointNow() => _running.Actors.Apply.Tell(Apply.CheckpointNow.Instance);
}
