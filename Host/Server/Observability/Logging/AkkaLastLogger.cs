using ActorEtcd.Host.Server.Observability.Logging;
using Akka.Event;

#pragma warning disable IDE0130 // The namespace is part of a released name.
namespace ActorEtcd.Host.Logging;

/// <summary>Receives an actor system's log events after its loggers have stopped.</summary>
internal sealed class AkkaLastLogger : MinimalLogger
{
    protected override void Log(object message)
    {
        if (message is LogEvent happened)
        {
            AkkaLogActor.Write(happened, AkkaLogSetup.Latest);
        }
    }
}
