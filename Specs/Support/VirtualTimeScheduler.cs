using Akka.Actor;
using Akka.Configuration;
using Akka.Event;
using Akka.TestKit;
using Akka.TestKit.Configs;

namespace ActorEtcd.Specs.Support;

/// <summary>
/// A test scheduler whose monotonic clock moves only with <see cref="TestScheduler.Advance"/>, so actors' clocks and timers share
/// virtual time. Akka.NET's TestScheduler uses the real monotonic clock.
/// </summary>
public sealed class VirtualTimeScheduler : TestScheduler, ITimeProvider
{
    private readonly DateTimeOffset _started;

    public VirtualTimeScheduler(Config schedulerConfig, ILoggingAdapter log)
        : base(schedulerConfig, log) => _started = TimeNow;

    /// <summary>The test kit's configuration with this scheduler.</summary>
    public static Config Config { get; } =
        ConfigurationFactory.ParseString($"akka.scheduler.implementation = \"{typeof(VirtualTimeScheduler).AssemblyQualifiedName}\"")
            .WithFallback(TestConfigs.TestSchedulerConfig);

    TimeSpan ITimeProvider.MonotonicClock => TimeNow - _started;

    TimeSpan ITimeProvider.HighResMonotonicClock => TimeNow - _started;
}
