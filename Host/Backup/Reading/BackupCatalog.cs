using System.Collections.Immutable;
using ActorEtcd.Host.Backup.Format;

namespace ActorEtcd.Host.Backup.Reading;

/// <summary>The timelines of an archive, found from the run headers and the newest log objects alone.</summary>
/// <param name="Timelines">The most recently written first.</param>
/// <param name="Problems">Those that may hide a timeline.</param>
internal sealed record BackupCatalog(ImmutableArray<BackupTimeline> Timelines, ImmutableArray<BackupProblem> Problems)
{
    /// <summary>Those that are not released, oldest first.</summary>
    public ImmutableArray<ColdStart> ColdStarts { get; init; } = [];

    /// <exception cref="BackupUnreadableException">Everything in the archive needs another key or a newer release.</exception>
    public static async Task<BackupCatalog> ReadAsync(BackupArchive archive, CancellationToken cancellation)
    {
        List<BackupTimeline> timelines = [];
        List<BackupProblem> problems = [];
        List<ColdStart> starts = [];
        BackupUnreadableException? unreadable = null;
        foreach (var directory in await archive.ListDirectoriesAsync(cancellation).ConfigureAwait(false))
        {
            try
            {
                var found = await BackupDirectory.ReadAsync(archive, directory, cancellation).ConfigureAwait(false);
                timelines.AddRange(found.Timelines);
                starts.AddRange(found.Timelines.Concat(found.Kept).SelectMany(found.ColdStartsIn));
                problems.AddRange(found.Doubts.Select(static doubt => doubt with { Message = $"{doubt.Message}; it may belong to another timeline" }));

                // Retention always keeps a run.
                string[] markers = [ObjectNames.PrunedSuffix, ObjectNames.KeptSuffix, ObjectNames.ReleasedSuffix];
                if (found is { Timelines: [], Doubts: [] } && markers.SelectMany(found.Tree.RunsWith).Any())
                {
                    problems.Add(new BackupProblem(BackupProblemKind.Missing, directory, $"all runs of {directory} are missing"));
                }
            }
            catch (BackupUnreadableException refusal)
            {
                unreadable = refusal;
                problems.Add(new BackupProblem(BackupProblemKind.Unreadable, directory, refusal.Message));
            }
        }

        return timelines.Count == 0 && unreadable is not null
            ? throw unreadable
            : new BackupCatalog([.. timelines.OrderByDescending(static timeline => timeline.End.Time)], [.. problems])
            {
                ColdStarts = [.. starts.DistinctBy(static start => start.Id).OrderBy(static start => start.Last.Time)],
            };
    }

    public ColdStart? ColdStartNamed(string? id) => ColdStarts.FirstOrDefault(start => start.Id == id?.Trim());
}
