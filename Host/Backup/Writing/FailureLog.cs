using ActorEtcd.Host.Backup.Format;
using ActorEtcd.Host.Backup.Targets;
using ActorEtcd.Host.Client.Retry;
using Akka.Event;

namespace ActorEtcd.Host.Backup.Writing;

/// <summary>Counts and logs the failures of one repeated operation, and spaces its retries.</summary>
/// <param name="operation">Names the operation in the log.</param>
internal sealed class FailureLog(BackupContext context, string operation, TimeSpan backoffMax)
{
    private static readonly TimeSpan RepeatInterval = TimeSpan.FromMinutes(1);

    private readonly Backoff _retry = new(TimeSpan.FromMilliseconds(250), backoffMax);
    private int _failures;
    private bool _isLogged;
    private TimeSpan _retryAt = TimeSpan.MinValue;
    private TimeSpan _logAt = TimeSpan.MinValue;

    public bool IsBackingOff => context.Now < _retryAt;

    public static string ReasonOf(Exception failure) => failure switch
    {
        BackupKeyException => $"the archive has another encryption than this member: {failure.Message}, or use a new backup URL",
        BackupException or EtcdException => failure.Message,
        _ => failure.ToString(),
    };

    public void Failed(Exception failure)
    {
        context.Status.CountFailure();
        BackOff();
        if (context.Now >= _logAt)
        {
            (_logAt, _isLogged) = (context.Now + RepeatInterval, true);
            context.Log(LogLevel.WarningLevel, $"{operation} failed and will be retried: {ReasonOf(failure)}");
        }
    }

    /// <summary>Delays the next attempt after a failure that the caller reports itself.</summary>
    public void BackOff() => _retryAt = context.Now + _retry.Pause(Math.Min(_failures++, 12));

    public void Succeeded()
    {
        if (_isLogged)
        {
            context.Log(LogLevel.InfoLevel, $"{operation} works again");
        }

        (_failures, _isLogged, _retryAt) = (0, false, TimeSpan.MinValue);
    }
}
