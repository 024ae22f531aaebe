namespace ActorEtcd.Host.Backup.Writing;

/// <summary>Paces the pieces of one base after another, which share the link with each other and with the log.</summary>
internal sealed class PiecePacer(BackupContext context)
{
    private const int WindowMax = 4;

    /// <summary>Twice as many uploads as take this long at once still end before their timeout.</summary>
    private static readonly TimeSpan QuickUpload = TimeSpan.FromSeconds(5);

    private volatile Task _backlog = Task.CompletedTask;

    /// <summary>How many pieces may be uploaded at once.</summary>
    public int Window { get; private set; } = WindowMax;

    /// <summary>Lets an upload of the log's backlog go first, because the feed drops what waits too long.</summary>
    public void YieldTo(Task backlog) => _backlog = backlog;

    /// <summary>Waits for uploads that have just begun, and then until the next may begin.</summary>
    public async Task AwaitAsync(List<Task> uploads, CancellationToken cancellation)
    {
        var (started, all) = (context.Now, Task.WhenAll(uploads));
        await all.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        var backlog = _backlog;
        var isLinkBusy = !backlog.IsCompleted || context.Now - started > QuickUpload;
        Window = isLinkBusy ? 1 : Math.Clamp(2 * uploads.Count, Window, WindowMax);
        await all.ConfigureAwait(false);

        // A piece follows each of the log's uploads, so that the base ends however much is written.
        await backlog.WaitAsync(cancellation).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }
}
