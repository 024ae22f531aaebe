using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;

namespace ActorEtcd.TestKit;

/// <summary>Keeps the failure for which the host stops. The host reports it only to its log.</summary>
internal sealed class CrashLog : ILoggerProvider, ILogger
{
    public const string Category = "Microsoft.Extensions.Hosting.Internal.Host";

    public Exception? Failure { get; private set; }

    public ILogger CreateLogger(string categoryName) => categoryName == Category ? this : NullLogger.Instance;

    public bool IsEnabled(LogLevel logLevel) => logLevel == LogLevel.Critical;

    public IDisposable? BeginScope<TState>(TState state)
        where TState : notnull => null;

    public void Log<TState>(
        LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter)
        => Failure ??= IsEnabled(logLevel) ? exception : null;

    public void Dispose()
    {
    }
}
