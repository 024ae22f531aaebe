using System.Collections.Concurrent;
using ActorEtcd.Host.Client.EtcdClient;
using ActorEtcd.Host.Client.Grpc;
using ActorEtcd.Messages;
using Akka.Event;

namespace ActorEtcd.Host.Member.Standby;

/// <summary>Repeats and paces the follower's jobs, and keeps the current failure of each.</summary>
internal sealed class StandbyJobs(IStandbyNode node, TimeProvider time, Action<LogLevel, string> log)
{
    public const string Polling = "polling the source";
    private const string Writing = "writing to this cluster";

    /// <summary>A periodic job pauses this many times as long as it ran, which bounds its load on the source.</summary>
    private const int PauseFactor = 10;

    /// <summary>But no longer than this many intervals, because one slow run may have been a stall or a burst.</summary>
    private const int PauseIntervalsMax = 30;

    public static readonly TimeSpan Tick = TimeSpan.FromMilliseconds(50);
    public static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(500);
    public static readonly TimeSpan SyncInterval = TimeSpan.FromSeconds(1);
    public static readonly TimeSpan RetryInterval = TimeSpan.FromMilliseconds(200);
    public static readonly TimeSpan CatchUpTimeout = TimeSpan.FromSeconds(30);

    /// <summary>After a failure that will not pass soon. A wrong password costs the source a hash each time.</summary>
    public static readonly TimeSpan SlowRetryInterval = TimeSpan.FromSeconds(5);

    /// <summary>The current failure of each job.</summary>
    private readonly ConcurrentDictionary<string, string> _failures = new();

    private volatile bool _lacksSpace;

    /// <summary>Whether a write is waiting for disk space or memory.</summary>
    public bool LacksSpace => _lacksSpace;

    public string SourceError => _failures.GetValueOrDefault(Polling, string.Empty);

    public string FollowerError => string.Join("; ", _failures.Where(static job => job.Key != Polling).Select(static job => $"{job.Key}: {job.Value}").Order());

    /// <param name="isDue">Whether a periodic job may run now. Such a job pauses longer if it runs long. Null for one that always runs.</param>
    /// <param name="doneAt">When any job last did this work. A change ends a long pause: its cause is gone.</param>
    public async Task RepeatAsync(
        string job,
        Func<CancellationToken, Task> work,
        TimeSpan interval,
        Func<bool>? isDue,
        CancellationToken cancellationToken,
        Func<long>? doneAt = null)
    {
        try
        {
            while (true)
            {
                var pause = Tick;
                if (isDue?.Invoke() == false)
                {
                    _failures.TryRemove(job, out _);
                }
                else
                {
                    pause = await RunOnceAsync(job, work, interval, isPaced: isDue is not null, cancellationToken).ConfigureAwait(false);
                }

                for (var before = doneAt?.Invoke(); doneAt is not null && pause > SlowRetryInterval;)
                {
                    await time.PauseAsync(SyncInterval, cancellationToken).ConfigureAwait(false);
                    pause = doneAt() == before ? pause - SyncInterval : Tick;
                }

                await time.PauseAsync(pause, cancellationToken).ConfigureAwait(false);
            }
        }
        finally
        {
            _failures.TryRemove(job, out _);
        }
    }

    /// <returns>The pause before the next run.</returns>
    private async Task<TimeSpan> RunOnceAsync(string job, Func<CancellationToken, Task> work, TimeSpan interval, bool isPaced, CancellationToken cancellationToken)
    {
        var start = time.GetTimestamp();
        try
        {
            await work(cancellationToken).ConfigureAwait(false);
            Recovered(job);
            return isPaced ? Paced(interval) : interval;
        }
        catch (EtcdException refusal) when (refusal.Error == EtcdError.StandbyConflict)
        {
            // The replicated state has moved on. The next run starts from it.
            return RetryInterval;
        }
        catch (Exception failure) when (!cancellationToken.IsCancellationRequested)
        {
            Failed(job, failure);
            return failure switch
            {
                ClientRpcException { IsTransient: true } or EtcdException { Error: not EtcdError.RequestTooLarge } => isPaced ? SyncInterval : RetryInterval,
                ClientRpcException => SlowRetryInterval,

                // It may have cost a download.
                _ => Paced(SlowRetryInterval),
            };
        }

        TimeSpan Paced(TimeSpan least) => TimeSpan.FromTicks(Math.Clamp(PauseFactor * time.GetElapsedTime(start).Ticks, least.Ticks, PauseIntervalsMax * least.Ticks));
    }

    private void Failed(string job, Exception failure)
    {
        var reason = Describe(failure);
        if (_failures.GetValueOrDefault(job) != reason)
        {
            _failures[job] = reason;
            log(LogLevel.WarningLevel, $"standby: {job} failed and is being retried: {reason}");
        }
    }

    public void Recovered(string job)
    {
        if (_failures.TryRemove(job, out _) && node.Standby is not { Phase: StandbyPhase.Diverged })
        {
            log(LogLevel.InfoLevel, $"standby: {job} works again");
        }
    }

    public void Clear() => _failures.Clear();

    /// <summary>Submits until the command is applied or conflicts. Starting over instead would make the source send the data again.</summary>
    public async Task WriteAsync(StandbyRequest request, CancellationToken cancellationToken)
    {
        try
        {
            while (true)
            {
                try
                {
                    await node.SubmitAsync(request, cancellationToken).ConfigureAwait(false);
                    return;
                }
                catch (EtcdException refusal) when (refusal.Error is not (EtcdError.StandbyConflict or EtcdError.RequestTooLarge or EtcdError.Stopped))
                {
                    Failed(Writing, refusal);
                    _lacksSpace = refusal.Error == EtcdError.NoSpace;
                    await time.PauseAsync(RetryInterval, cancellationToken).ConfigureAwait(false);
                }
            }
        }
        finally
        {
            _failures.TryRemove(Writing, out _);
            _lacksSpace = false;
        }
    }

    private static string Describe(Exception failure) => failure switch
    {
        EtcdException { Error: EtcdError.NoSpace } full => full.Reason ?? "a disk of this cluster is full",
        EtcdException { Error: EtcdError.RequestTooLarge } => "the source has a value that exceeds --max-request-bytes; raise it on every member",
        EtcdException own => $"this cluster: {EtcdErrors.Of(own.Error).Message}",
        _ when IsRefusedLogin(failure) => $"{failure.Message}; give --standby-user and --standby-password-file of a user with the root role",
        ClientRpcException { Cause: { } cause } => cause,
        _ => failure.Message,
    };

    // etcd words a failed login differently for a user without a password.
    public static bool IsRefusedLogin(Exception failure) => failure is ClientRpcException refusal
        && (refusal.Is(EtcdErrors.UserEmpty) || refusal.Is(EtcdErrors.PermissionDenied) || refusal.Message.Contains("authentication failed", StringComparison.Ordinal));
}
