using ActorEtcd.Host.Tools.Import;
using ActorEtcd.Host.Tools.Recovery.Planning;
using ActorEtcd.Host.Tools.Recovery.Sources;
using ActorEtcd.Host.Tools.Restore;
using ActorEtcd.Persistence.DataDir;
using ActorEtcd.Persistence.EtcdData;
using ActorEtcd.Persistence.Import;
using ActorEtcd.Persistence.Salvage;

namespace ActorEtcd.Host.Tools.Recovery.Installing;

/// <summary>
/// Looks for writes on a host that a recovery did not see: those of a survivor that was not fetched or ran on, and
/// those that clients made after an earlier attempt.
/// </summary>
internal static class ReplacedData
{
    private const long EmptyRevision = 1;

    /// <summary>The revision of the member's data if it has such writes, and otherwise null.</summary>
    public static long? UnseenRevision(
        RecoveredCluster cluster, bool acceptsLoss, SalvageSource old, string scratchParent, RestoreProgress progress)
    {
        if (!HasData(old))
        {
            return null;
        }

        var host = new DirectorySource("", old, RestoreTarget.Latest, static _ => { });
        var limit = acceptsLoss || cluster.GoesBack ? cluster.Revision - 1
            : IsInSources(host, cluster.SourceLogs) ? cluster.KnownRevision
            : EmptyRevision;
        if (host.Facts.Revision <= limit)
        {
            return null;
        }

        progress.Say($"checking {old.Member} for later writes");
        using var scratch = new ScratchStore(scratchParent, progress);
        try
        {
            var state = new MemberSalvage(old, scratch.Import, static _ => { }).Run();
            var (revision, auth) = (state.Store.Revision, host.AuthAtCheckpoint());
            var isUnusedAttempt = cluster.EarlierRevisions.Contains(revision)
                && (state.Auth.Revision, state.Auth.IsEnabled) == (auth.Revision, auth.IsEnabled);
            return revision > limit && !isUnusedAttempt ? revision : null;
        }
        catch (EtcdDataException unreadable)
        {
            progress.Warn(unreadable.Message);
            return null;
        }
    }

    // A separate WAL alone may be left from an interrupted install, which has checked it.
    private static bool HasData(SalvageSource old) => File.Exists(Path.Combine(old.Member, MetadataFile.FileName))
        || old.ManifestFiles.Any()
        || (Path.GetDirectoryName(old.Wal) == old.Member && old.WalFiles.Any(ImportPaths.IsOurs));

    // Revisions cannot tell: a copy's may be higher than the cluster's, and a change of users makes none.
    private static bool IsInSources(DirectorySource host, SourceLog[] sources)
    {
        var log = host.Facts.Log.WithCommitsOf(sources);
        return sources[0].Covers(log) || sources.Any(source => source.SharedWith(log) is { } shared
            ? shared >= host.LastWriteIndex
            : MayBeSameHistory(source) && source.LastIndex >= host.LastWriteIndex);

        // A cluster that has restarted empty has the same id.
        bool MayBeSameHistory(SourceLog source)
            => source.ClusterId == log.ClusterId && !(source.HasNonces && log.HasNonces);
    }
}
