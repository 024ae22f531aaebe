using ActorEtcd.Host.Member.Lifecycle;
using ActorEtcd.Host.Member.Runtime;
using ActorEtcd.Lease;
using ActorEtcd.Members;
using ActorEtcd.Messages;
using ActorEtcd.Nodes;
using ActorEtcd.Persistence.DataDir;
using ActorEtcd.Watch;

namespace ActorEtcd.Specs.Simulation.Cluster;

/// <summary>The product's settings of a node, with sizes and times that a short run reaches.</summary>
internal static class SimNodeSettings
{
    private const int SmallMemoryQuota = 9000;

    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(3);

    public static EtcdSettings Of(
        SimMember member, MemberSettings flags, MemberStart start, IncarnationFile incarnations)
    {
        var (world, run) = (member.World, member.World.Settings);

        // The transport, which spreads a feature level, is not simulated.
        int level = run.HasArbiter ? FeatureTable.ArbiterLevel
            : run.Has(SimFeatures.PrefixQuotas) ? QuotaRequest.Level
            : FeatureTable.BaseLevel;
        var peers = new PeerBook(start.Known) { Levels = new(FeatureTable.Current, level, static _ => { }) };
        var config = member.System!.Settings.Config;
        EtcdSettings real = NodeSettingsBuilder.Derive(
            flags, start, peers, member.Segments.Storage, config, world.Fail, member.HeapBytes);
        TimeSpan now = world.Now + TimeSpan.FromMilliseconds(member.RunNumber);
        real.Apply.Space.Reserve = run.Overload is null ? null : new SimReserve(member);
        long windowBytes = member.WindowBytes ?? real.Raft.WindowBytes;
        return real with
        {
            Raft = real.Raft with
            {
                IsForced = flags.Startup.ForceNewCluster,
                CheckQuorum = run.CheckQuorum,
                AppendBytesMax = run.AppendBytesMax,
                InFlightAppendsMax = 4,
                ApplyBytesMax = 3 * run.ApplyBatchBytesMax,
                ApplyBatchBytesMax = run.ApplyBatchBytesMax,
                WindowBytes = windowBytes,
                QueueBytes = run.HasMemberWithoutQueue && member.Number == 1 ? 0 : run.QueueWindows * windowBytes,
                DropsAboveBytes = run.DropsEntriesAtOnce ? 0 : null,

                // A run may keep no entries at all, whereas a member's setting takes 0 for its default.
                CatchUpEntries = run.CatchUpEntries,
                ReplicatedBytesMax = 100L * run.CatchUpEntries,
                CatchUpBytesMax = run.CatchUp?.BytesPerCheckpoint ?? real.Raft.CatchUpBytesMax,
                InstallCatchUpBytesMax = run.CatchUp?.LogBytesMax ?? real.Raft.InstallCatchUpBytesMax,
                Incarnations = incarnations,
                Arbiter = world.Pair?.ArbiterOf(member),
            },
            Store = real.Store with { SegmentCapacity = run.SegmentBytes },
            SegmentTransfer = new()
            {
                FetchDispatcher = SimConfig.DiskDispatcher,
                ChunkBytes = run.ChunkBytes,
                Window = run.CatchUp is null ? 2 : 8,
                PinTimeout = TimeSpan.FromSeconds(20),
            },
            Watch = new WatchSettings(Timeout, 600) { CacheBytes = member.Number % 2 == 0 ? 1000 : 1 << 20 },
            Lease = new LeaseSettings(member.Id, SimMember.ElectionTimeout, Timeout),
            Requests = real.Requests with { RequestTimeout = Timeout },

            // The oracle learns the history from what the hub is sent.
            Apply = real.Apply with { BackupFeed = world.Backup.NewFeed(member), WatchBacklogBytes = long.MaxValue },
            RequestIds = new RequestIds(member.Id, DateTimeOffset.UnixEpoch + now),
            MemoryQuotaBytes = run.Has(SimFeatures.MemoryQuota)
                ? SmallMemoryQuota * (1 + (member.Number % 2))
                : real.MemoryQuotaBytes,
        };
    }

    public static MemberSettings FlagsOf(SimMember member, StartupSettings startup)
    {
        SimSettings run = member.World.Settings;
        return new MemberSettings
        {
            Startup = startup,
            IsEmbedded = false,
            PeerListeners = [],
            AdvertiseClientUrls = [],
            Values = SettingValues.Default
                .With(SettingTable.HeartbeatInterval, SimMember.Heartbeat)
                .With(SettingTable.ElectionTimeout, SimMember.ElectionTimeout)
                .With(SettingTable.PreVote, run.PreVote)
                .With(SettingTable.LeaderPriority, run.Has(SimFeatures.Priorities) ? member.Number % 3 : 0)
                .With(SettingTable.StrictReconfigurationCheck, run.StrictReconfigurationCheck)
                .With(SettingTable.LearnersMax, 2)
                .With(SettingTable.RevisionBump, SimHistory.Bump)
                .With(SettingTable.AutoPromoteLearners, run.PromotesLearners)
                .With(SettingTable.SnapshotCount, run.SnapshotCount)
                .With(SettingTable.QuotaBytes, run.QuotaBytes)
                .With(SettingTable.RequestBytesMax, member.RequestBytesMax)
                .With(SettingTable.WatchProgressInterval, Timeout)
                .With(SettingTable.WarningApplyDuration, Timeout),
            AutoCompaction = new(run.Retention, null) { CompactsNearQuota = run.CompactsNearQuota },
            HashCheck = new(),
            Backup = null,
            Standby = null,
            Arbiter = null,
            RandomSeed = member.World.Random.Next(),
        };
    }
}
