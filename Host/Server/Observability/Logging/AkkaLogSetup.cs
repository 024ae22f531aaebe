using ActorEtcd.Host.Logging;
using Akka.Actor.Setup;

namespace ActorEtcd.Host.Server.Observability.Logging;

/// <summary>Gives the loggers of an actor system, which Akka creates by type name, their server's log.</summary>
internal sealed class AkkaLogSetup : Setup
{
    private volatile bool _isStarting = true;

    private AkkaLogSetup(LogWriter writer) => Writer = writer;

    /// <summary>The log of the most recent server in this process, for loggers that cannot reach the setup of their system.</summary>
    public static AkkaLogSetup? Latest { get; private set; }

    public LogWriter Writer { get; }

    /// <summary>Whether errors are logged at debug level, because a start-up failure is reported once, in the exit message.</summary>
    public bool IsStarting => _isStarting;

    /// <summary>Call it before the actor system starts.</summary>
    public static AkkaLogSetup Use(LogWriter writer) => Latest = new AkkaLogSetup(writer);

    /// <summary>The server has started, so errors are logged at their own level from now on.</summary>
    public void EndStart() => _isStarting = false;
}
