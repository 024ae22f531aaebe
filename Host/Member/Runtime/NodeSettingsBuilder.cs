using System.Security.Cryptography;
using ActorEtcd.Apply;
using ActorEtcd.Host.Member.Lifecycle;
using ActorEtcd.Lease;
using ActorEtcd.Members;
using ActorEtcd.Messages;
using ActorEtcd.Nodes;
using ActorEtcd.Persistence.DataDir;
using ActorEtcd.Raft;
using ActorEtcd.Requests;
using ActorEtcd.Store;
using ActorEtcd.Watch;

namespace ActorEtcd.Host.Member.Runtime;

/// <summary>Derives the settings of the node's actors from the member's settings, its start-up decision and the limits in HOCON.</summary>
internal static class NodeSettingsBuilder
{
    /// <summary>By how much a gRPC message may exceed the request limit (etcd: <c>grpcOverheadBytes</c>).</summary>
    private const int GrpcOverheadBytes = 512 * 1024;

    /// <summary>Also begins a new incarnation on disk, so it blocks and is called once per launch.</summary>
    public static EtcdSettings Build(
        MemberSettings member, MemberStart start, PeerBook peers, ISegmentStorage segments, Akka.Configuration.Config config, Action<string> onFatal)
    {
        var nonce = BitConverter.ToUInt32(RandomNumberGenerator.GetBytes(sizeof(uint)));
        var settings = Derive(member, start, peers, segments, config, onFatal);
        var incarnations = IncarnationFile.BeginLaunch(start.Directory, nonce);
        return settings with { Raft = settings.Raft with { Incarnations = incarnations } };
    }

    /// <summary>All settings but the incarnation. It writes nothing.</summary>
    public static EtcdSettings Derive(
        MemberSettings member,
        MemberStart start,
        PeerBook peers,
        ISegmentStorage segments,
        Akka.Configuration.Config config,
        Action<string> onFatal,
        long? heapBytes = null)
    {
        var values = member.Values;
        var heartbeat = values.Get(SettingTable.HeartbeatInterval);
        var requestBytes = values.Get(SettingTable.RequestBytesMax);
        var requests = EtcdConfig.Apply(config, RequestSettings.For(member.ElectionTimeout));
        var raft = EtcdConfig.Apply(config, new RaftSettings
        {
            Id = start.Self,
            IsForced = member.Startup.ForceNewCluster && start.HasHistoryToForce,
            InitialConfiguration = start.Configuration,
            HeartbeatInterval = heartbeat,
            ElectionTimeout = member.ElectionTimeout,
            ShortFirstElection = values.Get(SettingTable.ShortFirstElection),
            PreVote = values.Get(SettingTable.PreVote),
            LeaderPriority = values.Get(SettingTable.LeaderPriority),
            RandomSeed = member.RandomSeed ?? RandomNumberGenerator.GetInt32(int.MaxValue),
            LostLogGroup = start.LostLogGroup,
            FormerMembers = start.Directory.HasLostLog ? start.Known.Removed : [],
        });
        return FitToHeap(heapBytes ?? HeapLimit.Bytes, new EtcdSettings
        {
            Raft = raft with { CatchUpEntries = values.Get(SettingTable.CatchUpEntries) },
            HasClusterOfMembers = !member.IsEmbedded,
            Bootstrap = start.State,
            BootstrapEntries = start.Entries,
            ForceNewCluster = member.Startup.ForceNewCluster,
            RevisionBump = values.Get(SettingTable.RevisionBump),
            StrictReconfigurationCheck = values.Get(SettingTable.StrictReconfigurationCheck),
            LearnersMax = values.Get(SettingTable.LearnersMax),
            Peers = peers,
            Segments = segments,
            Watch = new WatchSettings(values.Get(SettingTable.WatchProgressInterval), requestBytes + GrpcOverheadBytes),
            Lease = new LeaseSettings(start.Self, member.ElectionTimeout, requests.RequestTimeout),
            Requests = requests with { PrioritizesRevokes = member.PrioritizesRevokes },
            Apply = EtcdConfig.Apply(config, new ApplySettings(values.Get(SettingTable.SnapshotCount))
            {
                SlowBatch = values.Get(SettingTable.WarningApplyDuration),
            }),
            Store = EtcdConfig.Apply(config, new StoreSettings()),
            RequestIds = new RequestIds(start.Self, TimeProvider.System.GetUtcNow()),
            AutoCompaction = member.AutoCompaction,
            AuthTokens = member.AuthTokens,
            OnFatal = onFatal,
            SalvageCommand = Refusals.Salvage(member.Startup),
            HashCheck = member.HashCheck with { AnswerWithin = requests.RequestTimeout },
            ServerVersion = ClusterVersions.MajorMinor(Version.Parse(member.Startup.Version)),
            RequestBytesMax = requestBytes,
            TxnOpsMax = values.Get(SettingTable.TxnOpsMax),
            QuotaBytes = values.Get(SettingTable.QuotaBytes),
            LeaseTtlSecondsMin = LeaseSettings.TtlSecondsMin(heartbeat, member.ElectionTimeout),
        });
    }

    /// <summary>Gives each consumer its share of the <see cref="MemoryPlan"/>, unless the operator has sized it.</summary>
    public static EtcdSettings FitToHeap(long heapBytes, EtcdSettings settings)
    {
        var (raft, requests) = (settings.Raft, settings.Requests);
        long Of(HeapShare share) => share.Of(heapBytes, settings.RequestBytesMax);
        long Fit(HeapShare share, long setting) => share.Fit(setting, heapBytes, settings.RequestBytesMax);
        var checkpointBytes = Fit(MemoryPlan.CheckpointInterval, settings.Apply.CheckpointBytes);
        return settings with
        {
            Raft = raft with
            {
                UncommittedBytesMax = Fit(MemoryPlan.Uncommitted, raft.UncommittedBytesMax),
                CatchUpBytesMax = Fit(MemoryPlan.CatchUp, raft.CatchUpBytesMax),
                InstallCatchUpBytesMax = Of(MemoryPlan.InstallCatchUp),

                // A smaller window would fill before a checkpoint is due, or while it is written.
                WindowBytes = Math.Max(Of(MemoryPlan.Window), 3 * checkpointBytes),
            },
            Requests = requests with
            {
                PendingBytesMax = Fit(MemoryPlan.PendingProposals, requests.PendingBytesMax),
                BurstBytesMax = Of(MemoryPlan.Burst),
            },
            Apply = settings.Apply with
            {
                CheckpointBytes = checkpointBytes,
                WatchBacklogBytes = Of(MemoryPlan.WatchEvents),
                StateSegmentBytes = (int)Fit(MemoryPlan.OpenSegment, settings.Apply.StateSegmentBytes),
            },
            Store = settings.Store with
            {
                SegmentCapacity = (int)Fit(MemoryPlan.OpenSegment, settings.Store.SegmentCapacity),
            },
            Watch = settings.Watch with { CacheBytes = Of(MemoryPlan.WatchEvents) },
            TxnReadKeysMax = MemoryPlan.TxnReadKeysMax(heapBytes),
            HeapBytes = heapBytes,
            MemoryQuotaBytes = (MemoryPlan.Store with { Numerator = settings.Store.MemoryQuotaPercent }).Of(heapBytes),
            LeasesMax = MemoryPlan.LeasesMax(heapBytes),
            V2HistoryBytesMax = Math.Min(settings.V2HistoryBytesMax, Of(MemoryPlan.V2History)),
        };
    }
}
