using ActorEtcd.Problems;
using Akka.Actor;
using Akka.Actor.Setup;
using Akka.Event;
using Microsoft.Extensions.Logging;
using AkkaLevel = Akka.Event.LogLevel;
using LogLevel = Microsoft.Extensions.Logging.LogLevel;

namespace ActorEtcd.Host.Member.Hosting.Injection;

/// <summary>Logs for an application that does not see the actor system, and so has no use for actor paths.</summary>
internal sealed class StoreLogActor : UntypedActor
{
    private readonly ILogger _log = Context.System.Settings.Setup.Get<Target>().Value.Log;

    // Akka.Remote reports an unreachable member several times a second. The transport logs it once, by member id.
    public static bool IsOfRemoting(LogEvent happened)
        => happened.LogSource.StartsWith("remoting", StringComparison.Ordinal)
            || happened.LogSource.Contains("/system/endpointManager", StringComparison.Ordinal)
            || happened.LogSource.Contains("/system/transports", StringComparison.Ordinal);

    protected override void OnReceive(object message)
    {
        if (message is InitializeLogger)
        {
            Sender.Tell(new LoggerInitialized());
        }
        else if (message is LogEvent happened && LevelOf(happened) is var level && _log.IsEnabled(level))
        {
            _log.Log(level, happened.Cause, "{Message}", PrintableText.Line(OptionNames.In($"{happened.Message}")));
        }
    }

    // A stop overtakes the queued lines. Akka's mailbox for loggers would print them to standard output.
    protected override void PostStop()
    {
        var queue = ((ActorCell)Context).Mailbox!.MessageQueue;
        while (queue.TryDequeue(out var envelope))
        {
            OnReceive(envelope.Message);
        }
    }

    private static LogLevel LevelOf(LogEvent happened) => happened.LogLevel() switch
    {
        _ when IsOfRemoting(happened) && happened.Cause is not ActorInitializationException => LogLevel.Debug,
        AkkaLevel.ErrorLevel => LogLevel.Error,
        AkkaLevel.WarningLevel => LogLevel.Warning,
        AkkaLevel.InfoLevel when !IsOfLibrary(happened.LogClass) => LogLevel.Information,
        _ => LogLevel.Debug,
    };

    // The store's sources that are no actors have a string as their name.
    private static bool IsOfLibrary(Type source) => source != typeof(DummyClassForStringSources)
        && source.FullName!.StartsWith("Akka.", StringComparison.Ordinal);

    public sealed class Target(ILogger log) : Setup
    {
        public ILogger Log => log;
    }
}
