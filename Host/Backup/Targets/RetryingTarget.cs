using ActorEtcd.Host.Client.Retry;

namespace ActorEtcd.Host.Backup.Targets;

/// <summary>Repeats requests after transient failures, with exponential backoff and jitter. Every request of a target is idempotent.</summary>
/// <param name="jitter">Returns a number from 0 to 1, on any thread.</param>
internal sealed class RetryingTarget(IBackupTarget target, TimeProvider clock, Func<double> jitter) : IBackupTarget
{
    /// <summary>Waits up to half a minute in all, because a restore that gives up loses what it has downloaded.</summary>
    public const int ReadAttempts = 10;

    /// <summary>The uploader repeats writes itself, and a target that has never responded is more likely misconfigured than busy.</summary>
    public const int FewAttempts = 3;

    private static readonly Backoff Retry = new(TimeSpan.FromMilliseconds(250), TimeSpan.FromSeconds(5));

    private volatile bool _hasResponded;

    public string Location => target.Location;

    public bool IsLocal => target.IsLocal;

    public Task PutAsync(string name, byte[] content, CancellationToken cancellation) =>
        RetryAsync(() => DoneAsync(target.PutAsync(name, content, cancellation)), FewAttempts, cancellation);

    public Task<byte[]?> GetAsync(string name, CancellationToken cancellation) => RetryAsync(() => target.GetAsync(name, cancellation), ReadAttempts, cancellation);

    public Task<bool> ExistsAsync(string name, CancellationToken cancellation) => RetryAsync(() => target.ExistsAsync(name, cancellation), FewAttempts, cancellation);

    public Task<IReadOnlyDictionary<string, ListedObject>> ListAsync(string directory, CancellationToken cancellation) =>
        RetryAsync(() => target.ListAsync(directory, cancellation), ReadAttempts, cancellation);

    public Task DeleteAsync(string name, CancellationToken cancellation) =>
        RetryAsync(() => DoneAsync(target.DeleteAsync(name, cancellation)), FewAttempts, cancellation);

    public void Dispose() => target.Dispose();

    private static async Task<bool> DoneAsync(Task request)
    {
        await request.ConfigureAwait(false);
        return true;
    }

    private async Task<T> RetryAsync<T>(Func<Task<T>> request, int attempts, CancellationToken cancellation)
    {
        for (var attempt = 1; ; attempt++)
        {
            try
            {
                var result = await request().ConfigureAwait(false);
                _hasResponded = true;
                return result;
            }
            catch (TransientBackupException failure)
            {
                if (attempt >= (_hasResponded ? attempts : FewAttempts))
                {
                    throw new BackupException($"{failure.Message} (tried {attempt} times)", failure);
                }
            }

            await Task.Delay(Retry.Pause(attempt - 1) * (1 - (jitter() / 2)), clock, cancellation).ConfigureAwait(false);
        }
    }
}
