#pragma warning disable IDE0130 // The namespace is part of a released name.
namespace ActorEtcd.Host.Config;

/// <summary>A process that is a proxy of the v2 API instead of a member.</summary>
/// <param name="IsOn">Whether it is a proxy from the start.</param>
/// <param name="IsReadOnly">Whether it forwards only reads.</param>
/// <param name="FailureWait">The time before a failed member is tried again.</param>
/// <param name="RefreshInterval">The interval between refreshes of the member list.</param>
/// <param name="DialTimeout">The timeout for connecting to a member; 0 for none.</param>
/// <param name="WriteTimeout">The timeout for a write to a member; 0 for none.</param>
/// <param name="ReadTimeout">The timeout for a read from a member; 0 for none.</param>
internal sealed record ProxyOptions(
    bool IsOn,
    bool IsReadOnly,
    TimeSpan FailureWait,
    TimeSpan RefreshInterval,
    TimeSpan DialTimeout,
    TimeSpan WriteTimeout,
    TimeSpan ReadTimeout)
{
    internal static ProxyOptions Read(FlagValues flags) => new(
        flags.Text("proxy") != "off",
        flags.Text("proxy") == "readonly",
        Milliseconds(flags, "proxy-failure-wait"),
        Milliseconds(flags, "proxy-refresh-interval"),
        Milliseconds(flags, "proxy-dial-timeout"),
        Milliseconds(flags, "proxy-write-timeout"),
        Milliseconds(flags, "proxy-read-timeout"));

    private static TimeSpan Milliseconds(FlagValues flags, string name)
        => TimeSpan.FromMilliseconds(flags.Limit(name, 0, int.MaxValue));
}
