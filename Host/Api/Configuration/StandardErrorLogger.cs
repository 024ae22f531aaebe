using Microsoft.Extensions.Logging;

namespace ActorEtcd.Host.Api.Configuration;

/// <summary>For a configuration source, which loads before there are loggers, and may never get them.</summary>
internal sealed class StandardErrorLogger : ILogger
{
    public IDisposable? BeginScope<TState>(TState state)
        where TState : notnull => null;

    public bool IsEnabled(LogLevel logLevel) => true;

    public void Log<TState>(
        LogLevel level, EventId eventId, TState state, Exception? failure, Func<TState, Exception?, string> formatter)
        => Console.Error.WriteLine($"ActorEtcd: {level}: {formatter(state, failure)} {failure?.Message}".TrimEnd());
}
