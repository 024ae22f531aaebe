using Akka.Configuration;

namespace ActorEtcd.Specs.Support;

/// <summary>
/// Akka's TestKit with longer timeouts, because a busy machine can starve a thread for the default three seconds. Messages that arrive
/// promptly are not delayed.
/// </summary>
public abstract class LongTimeoutTestKit : global::Akka.TestKit.Xunit2.TestKit
{
    private static readonly Config WaitTimeout = ConfigurationFactory.ParseString(
        "akka.test { single-expect-default = 60s, default-timeout = 60s }");

    protected LongTimeoutTestKit(string config = "")
        : this(ConfigurationFactory.ParseString(config))
    {
    }

    protected LongTimeoutTestKit(Config config, string? actorSystemName = null)
        : base(WaitTimeout.WithFallback(config), actorSystemName)
    {
    }

    /// <summary>Waits for a condition, polling more often than TestKit's default of ten times per timeout.</summary>
    protected void Until(Func<bool> condition) => AwaitCondition(condition, TimeSpan.FromSeconds(60), TimeSpan.FromMilliseconds(20));
}
