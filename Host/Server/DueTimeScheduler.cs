using Akka.Event;

namespace ActorEtcd.Host.Server;

/// <summary>The scheduler under the name that released HOCON has for it.</summary>
internal sealed class DueTimeScheduler(Akka.Configuration.Config config, ILoggingAdapter log)
    : Member.Runtime.DueTimeScheduler(config, log);
