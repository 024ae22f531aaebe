using Akka.Actor;
using Akka.Event;

namespace ActorEtcd.Specs.Support;

/// <summary>Keeps an actor system's warnings from its very start, which is too early for an event filter.</summary>
internal sealed class RecordingLogger : UntypedActor
{
    public static readonly string Hocon = $$"""
        akka { loggers = ["{{typeof(RecordingLogger).FullName}}, {{typeof(RecordingLogger).Assembly.GetName().Name}}"], logger-startup-timeout = 60s }

        """;

    private readonly List<string> _warnings = [];

    public static Task<string[]> WarningsOfAsync(ActorSystem system)
        => system.ActorSelection($"/system/log*-{nameof(RecordingLogger)}").Ask<string[]>(nameof(WarningsOfAsync), TimeSpan.FromSeconds(60));

    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case InitializeLogger:
                Sender.Tell(new LoggerInitialized());
                break;
            case Warning warning:
                _warnings.Add($"{warning.Message}");
                break;
            case nameof(WarningsOfAsync):
                Sender.Tell(_warnings.ToArray());
                break;
        }
    }
}
