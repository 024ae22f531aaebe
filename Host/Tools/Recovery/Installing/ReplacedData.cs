using ActorEtcd.Host.Tools.Import;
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
    /// <summary>The revision of the member's data if it is above the limit, and otherwise null.</summary>
    public static long? RevisionAbove(long limit, SalvageSource old, string scratchParent, RestoreProgress progress)
    {
        // A WAL alone may be this recovery's own, from an interrupted attempt.
        var hasData = old.ReadMetadata() is not null || old.ManifestFiles.Any();
        if (!hasData || new DirectorySource("", old, RestoreTarget.Latest, static _ => { }).Facts.Revision <= limit)
        {
            return null;
        }

        progress.Say($"checking {old.Member} for later writes");
        using var scratch = new ScratchStore(scratchParent, progress);
        try
        {
            var revision = new MemberSalvage(old, scratch.Import, static _ => { }).Run().Store.Revision;
            return revision > limit ? revision : null;
        }
        catch (EtcdDataException unreadable)
        {
            progress.Warn(unreadable.Message);
            return null;
        }
    }
}
