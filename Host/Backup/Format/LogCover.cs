namespace ActorEtcd.Host.Backup.Format;

/// <summary>Chooses among a run's log objects, which overlap from the upload of a merged object until its parts are deleted.</summary>
internal static class LogCover
{
    /// <summary>The objects that no other contains, in order.</summary>
    public static LogFile[] Of(IEnumerable<LogFile> stored)
    {
        List<LogFile> cover = [];
        foreach (var file in stored.OrderBy(static file => file.First).ThenByDescending(static file => file.Last))
        {
            if (cover.Count == 0 || file.Last > cover[^1].Last)
            {
                cover.Add(file);
            }
        }

        return [.. cover];
    }
}
