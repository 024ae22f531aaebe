using ActorEtcd.Host.Logging;
using ActorEtcd.Persistence;
using ActorEtcd.Persistence.Journal;

namespace ActorEtcd.Host.Server;

/// <summary>Exits the process immediately when the write-ahead log cannot be written, so that no further write is acknowledged.</summary>
internal sealed class LoggingFatalHandler(LogWriter log) : IFatalHandler
{
    public void Fatal(string message, Exception cause)
    {
        log.Write(LogSeverity.Fatal, "wal", message, ("error", FileFailure.Of(cause)));
        ProcessExitFatalHandler.Instance.Fatal(message, cause);
    }
}
