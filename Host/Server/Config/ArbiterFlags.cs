using ActorEtcd.Host.Config;
using ActorEtcd.Host.Member.Arbiter;

namespace ActorEtcd.Host.Server.Config;

/// <summary>Reads the flags of a pair with an arbiter.</summary>
internal static class ArbiterFlags
{
    /// <exception cref="ConfigException">The flags are inconsistent, or a file cannot be read.</exception>
    public static ArbiterSettings? Read(FlagValues flags)
    {
        var own = flags.IsGiven("advertise-client-urls") ? flags.List("advertise-client-urls") : [];
        var arbiter = ArbiterSettings.Read("--", flags.Text, flags.Switch("pre-vote"), own);
        return arbiter is not null && flags.List("standby-of") is [_, ..]
            ? throw new ConfigException("a standby cannot have --arbiter; promote it and remove --standby-of first")
            : arbiter;
    }
}
