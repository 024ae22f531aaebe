namespace ActorEtcd.Host.Backup;

/// <summary>Checks that the log leads from the newest base to the end. One lost object makes every later write unrestorable.</summary>
internal static class LogAudit
{
    /// <summary>Takes one listing for each run since the base: one, unless the leader has changed.</summary>
    /// <returns>What is missing; null if nothing is.</returns>
    public static async Task<string?> FindLossAsync(BackupArchive archive, RunWriter runs, CancellationToken cancellation)
    {
        var (run, end) = (runs.Head!, runs.End.Index);
        while (true)
        {
            var files = await archive.ListLogAsync(runs.Directory, run.Run, cancellation).ConfigureAwait(false);
            var reached = files.Aggregate(run.Start.Index, static (last, file) => file.First <= last + 1 ? file.Last : last);
            if (reached < end)
            {
                return $"entry {reached + 1} of {ObjectNames.Log(runs.Directory, run.Run)}";
            }

            if (run.Start.Index <= runs.Base!.Point.Index || run.Parent is not { } parent)
            {
                return null;
            }

            var header = ObjectNames.OfRun(runs.Directory, parent.Run, ObjectNames.HeaderSuffix);
            try
            {
                (run, end) = (await archive.ReadAsync(header, ArchiveJson.Default.RunHeader, cancellation).ConfigureAwait(false), parent.Point.Index);
            }
            catch (BackupBrokenException)
            {
                return header;
            }
        }
    }
}
