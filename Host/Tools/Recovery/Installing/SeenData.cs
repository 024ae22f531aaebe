using ActorEtcd.Host.Tools.Recovery.Planning;
using ActorEtcd.Host.Tools.Recovery.Sources;

namespace ActorEtcd.Host.Tools.Recovery.Installing;

/// <summary>
/// What a recovery has seen, so that its plan has said what is lost of it. An install replaces nothing else unasked.
/// Revisions prove nothing here: a copy's may be higher than the cluster's, and a change of users makes none.
/// </summary>
/// <param name="Logs">Those of the undamaged sources, and the first states of earlier attempts from a source.</param>
/// <param name="Hashes">Those of the source directories that no log accounts for.</param>
internal sealed record SeenData(SourceLog[] Logs, string[] Hashes)
{
    /// <summary>Among the hashes: the first log has passed the wanted state.</summary>
    private const string EarlierStateMark = "earlier-state";

    public static SeenData Of(SourceSet sources, RecoveryAttempt[] earlier)
    {
        var intact = sources.Facts.Where(IsIntact).Select(static source => source.Log);
        var repeated = earlier.Where(attempt => sources.Facts.Any(source => source.Identity == attempt.Source));
        var seen = new SeenData([.. intact, .. repeated.Select(static attempt => attempt.FirstLog)], []);
        var others = sources.Directories.Where(directory => !seen.HasWritesOf(directory));
        var ofEtcd = sources.EtcdDirectories.Select(static directory => directory.Hash()).OfType<string>();
        return seen with { Hashes = [.. others.Select(static directory => directory.Hash()), .. ofEtcd] };

        // A timeline's headers say what was uploaded. Only a replay shows that it is still there.
        bool IsIntact(SourceFacts source) => source.Kind == SourceKind.Timeline && !sources.IsForEarlierState
            ? source.IsReplayed && source.IsComplete
            : source.Damage.IsEmpty;
    }

    /// <param name="log">That of the chosen source, which must not end before the wanted state.</param>
    public SeenData GivingUpAfter(SourceLog log) => new([log, .. Logs], [EarlierStateMark, .. Hashes]);

    /// <summary>Whether all that only the host has comes after the wanted state, or was never committed.</summary>
    public bool GivesUp(DirectorySource host) => Hashes.Contains(EarlierStateMark)
        && host.LastWriteIndex is not null
        && (host.Facts.Log.Covers(Logs[0]) || Logs[0].Covers(host.Facts.Log));

    public bool Includes(DirectorySource host) => HasWritesOf(host) || Hashes.Contains(host.Hash());

    private bool HasWritesOf(DirectorySource directory) => directory.LastWriteIndex is 0
        || Logs.Any(log => log.SharedWith(directory.Facts.Log) >= directory.LastWriteIndex);
}
