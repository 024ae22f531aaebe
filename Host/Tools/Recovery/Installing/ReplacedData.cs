using ActorEtcd.Host.Tools.Import;
using ActorEtcd.Host.Tools.Recovery.Planning;
using ActorEtcd.Host.Tools.Recovery.Sources;
using ActorEtcd.Host.Tools.Restore;
using ActorEtcd.Persistence.EtcdData;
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
        // A WAL alone may be this recovery's own, from an interrupted attempt.
        if (old.ReadMetadata() is null && !old.ManifestFiles.Any())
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
            var revision = new MemberSalvage(old, scratch.Import, static _ => { }).Run().Store.Revision;
            return revision > limit && !cluster.EarlierRevisions.Contains(revision) ? revision : null;
        }
        catch (EtcdDataException unreadable)
        {
            progress.Warn(unreadable.Message);
            return null;
        }
    }

    // Revisions cannot tell: a copy's may be higher than the cluster's, and a change of users makes none.
    private static bool IsInSources(DirectorySource host, SourceLog[] sources)
    {
        var log = host.Facts.Log.WithCommitsOf(sources);
        return sources[0].Covers(log) || sources.Any(source => source.SharedWith(log) is { } shared
            ? shared >= host.LastWriteIndex
            : source.ClusterId == log.ClusterId && source.LastIndex >= host.LastWriteIndex);
    }
}
