using System.Globalization;
using ActorEtcd.Apply;
using ActorEtcd.Host.Config;
using ActorEtcd.Host.Logging;
using ActorEtcd.Host.Member.Import;
using ActorEtcd.Host.Server.Startup;
using ActorEtcd.Members;
using ActorEtcd.Persistence.EtcdData;
using ActorEtcd.Persistence.Import;
using ActorEtcd.Persistence.Salvage;
using ActorEtcd.V2;

namespace ActorEtcd.Host.Tools.Import;

/// <summary>
/// Creates a member of a new cluster from a snapshot (of ActorEtcd, or of etcd 3.4 and later) or from a dead member's data
/// directory. Every member of the new cluster is restored from the same source.
/// </summary>
internal static class SnapshotRestore
{
    private const string Caller = "snapshot";

    /// <param name="log">Receives the lines of etcd's restore, which scripts wait for, and the salvage report.</param>
    /// <param name="beforeStep">Called before each change on disk; specs inject failures here.</param>
    /// <exception cref="ConfigException">The flags are inconsistent.</exception>
    /// <exception cref="EtcdDataException">The source is corrupt or incomplete, or the target holds data.</exception>
    /// <exception cref="Persistence.Bbolt.BboltCorruptedException">The snapshot is corrupt.</exception>
    public static ImportResult Run(RestoreOptions options, LogWriter? log = null, Action? beforeStep = null)
    {
        var (self, members) = ServerStartup.MembersOf(
            options.InitialCluster, options.Name, options.AdvertisePeerUrls, options.InitialClusterToken);
        var source = SalvageSource.Find(options.SnapshotPath, options.SourceWalDirectory);
        if (source is null && options.SourceWalDirectory is not null)
        {
            throw new ConfigException("--source-wal-dir needs a data directory of ActorEtcd as the source, not a snapshot file");
        }

        var target = new ImportPaths(options.DataDirectory, options.WalDirectory);
        if (source is not null)
        {
            MemberImport.CheckIsNotSource(target, source.Member, source.Wal, "--source-wal-dir");
        }

        using var stopped = source?.Lock();
        (string, object?)[] places =
        [
            ("path", options.SnapshotPath),
            ("wal-dir", options.WalDirectory ?? Path.Combine(options.DataDirectory, "member", "wal")),
            ("data-dir", options.DataDirectory),
            ("snap-dir", Path.Combine(options.DataDirectory, "member", "snap")),
        ];
        var result = MemberImport.Create(target, Build, text => log?.Write(LogSeverity.Info, Caller, text), beforeStep);
        log?.Write(LogSeverity.Info, Caller, "restored snapshot", [.. places, .. result.Fields()]);
        return result;

        MemberSeed Build(StateImport import)
        {
            using var snapshot = source is null ? OpenSnapshot(options) : null;
            log?.Write(LogSeverity.Info, Caller, "restoring snapshot", places);
            var applier = snapshot is null ? Salvage(source!, import, options.SkipHashCheck, log) : import.Load(snapshot, members, V2State.Initial);
            if (snapshot is not null)
            {
                applier.Store.SetQuotas(snapshot.ReadQuotas());
                applier.RestoreDeclarations(snapshot.ReadDeclarations());
            }

            var seed = MemberSeed.OfNewCluster(self, options.Name, members, applier, options.RevisionBump);
            LogMembers(seed.Members, self, log);
            return seed;
        }
    }

    private static EtcdDatabase OpenSnapshot(RestoreOptions options)
    {
        var hasHash = SnapshotHash.IsPresent(options.SnapshotPath);
        if (!options.SkipHashCheck)
        {
            SnapshotHash.Verify(hasHash ? options.SnapshotPath : throw new EtcdDataException("snapshot missing hash but --skip-hash-check=false"));
        }

        return EtcdDatabase.Open(options.SnapshotPath);
    }

    private static Applier Salvage(SalvageSource source, StateImport import, bool acceptsLoss, LogWriter? log)
    {
        var salvage = new MemberSalvage(source, import, text => log?.Write(LogSeverity.Warn, Caller, text));
        var applier = salvage.Run();
        var clusterId = source.ReadMetadata()?.ClusterId ?? applier.Members.ClusterId;
        log?.Write(
            LogSeverity.Info,
            Caller,
            "read data directory",
            ("complete", salvage.Losses.Count == 0),
            ("last-term", salvage.Last.Term),
            ("last-index", salvage.Last.Index),
            ("revision", applier.Store.Revision),
            ("keys", applier.Store.View.KeyCount),
            ("leases", applier.Leases.Count),
            ("users", applier.Auth.Users.Count),
            ("auth-enabled", applier.Auth.IsEnabled),
            ("source-cluster-id", clusterId.ToString("x", CultureInfo.InvariantCulture)));
        if (salvage.Losses.Count > 0 && !acceptsLoss)
        {
            throw new EtcdDataException(
                $"{source.Member} is incomplete: {string.Join("; ", salvage.Losses)}. "
                + "Nothing was restored. Use another member's directory or a snapshot, or accept the loss with --skip-hash-check");
        }

        salvage.Losses.ForEach(loss => log?.Write(LogSeverity.Warn, Caller, $"data loss: {loss}"));
        return applier;
    }

    private static void LogMembers(MemberTable members, MemberId self, LogWriter? log)
    {
        foreach (var member in members.Members.Values)
        {
            log?.Write(
                LogSeverity.Info,
                "membership",
                "added member",
                ("cluster-id", members.ClusterId.ToString("x", CultureInfo.InvariantCulture)),
                ("local-member-id", self.ToString()),
                ("added-peer-id", member.Id.ToString()),
                ("added-peer-peer-urls", member.PeerUrls),
                ("added-peer-is-learner", member.IsLearner));
        }
    }
}
