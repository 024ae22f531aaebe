using System.Globalization;

namespace ActorEtcd.Specs.Support;

/// <summary>What may be chosen from outside for process specs.</summary>
public static class SpecEnvironment
{
    /// <summary>ACTOR_ETCD_SPECS_SERVER=etcd runs the process specs against a real etcd, to check the specs.</summary>
    public static ServerKind ServerUnderTest =>
        Environment.GetEnvironmentVariable("ACTOR_ETCD_SPECS_SERVER") == "etcd"
            ? ServerKind.Etcd
            : ServerKind.ActorEtcd;

    /// <summary>ACTOR_ETCD_SPECS_SEED replays a seeded spec.</summary>
    public static int? Seed =>
        int.TryParse(
            Environment.GetEnvironmentVariable("ACTOR_ETCD_SPECS_SEED"),
            NumberStyles.Integer,
            CultureInfo.InvariantCulture,
            out int seed)
            ? seed
            : null;

    /// <summary>Whether specs run at full length, for which <c>Specs/long.sh</c> sets ACTOR_ETCD_SPECS_LONG=1.</summary>
    public static bool IsLong => Environment.GetEnvironmentVariable("ACTOR_ETCD_SPECS_LONG") == "1";

    /// <summary>False on other systems, and with ACTOR_ETCD_PORTABLE=1.</summary>
    public static bool IsOnLinuxPath
        => OperatingSystem.IsLinux() && Environment.GetEnvironmentVariable("ACTOR_ETCD_PORTABLE") != "1";

    /// <summary>ACTOR_ETCD_SPECS_REWRITE=1 makes the spec of a generated page write it.</summary>
    public static bool RewritesPages => Environment.GetEnvironmentVariable("ACTOR_ETCD_SPECS_REWRITE") == "1";

    /// <summary>The given seed, a new one in a long run, or else a fixed one, so that CI is repeatable.</summary>
    public static int NextSeed(int usual = 1) => Seed ?? (IsLong ? Random.Shared.Next(1, 1 << 30) : usual);

    /// <summary>The given seed alone, or else so many in a row from <see cref="NextSeed"/>.</summary>
    public static IEnumerable<int> Seeds(int count, int usual = 1)
        => Enumerable.Range(NextSeed(usual), Seed is null ? count : 1);

    /// <summary>The length of a spec that finds more the longer it runs.</summary>
    public static int Length(int brief, int full) => IsLong ? full : brief;

    /// <summary>
    /// The reason to skip a spec whose tool is missing. With ACTOR_ETCD_SPECS_REQUIRE_TOOLS set, as in CI, the spec runs and fails instead.
    /// </summary>
    public static string? SkipWithout(string tool) => string.IsNullOrEmpty(Environment.GetEnvironmentVariable("ACTOR_ETCD_SPECS_REQUIRE_TOOLS"))
        ? $"{tool} is missing; run Specs/install.sh"
        : null;

    /// <summary>ACTOR_ETCD_BINARY names an actor-etcd executable to run instead of the one beside the specs.</summary>
    public static string? ActorEtcdBinary => Environment.GetEnvironmentVariable("ACTOR_ETCD_BINARY");

    /// <summary>ACTOR_ETCD_OLD_BINARY names the executable of the previous release, so that the upgrade specs need not build it.</summary>
    public static string? OldBinary => Environment.GetEnvironmentVariable("ACTOR_ETCD_OLD_BINARY");

    /// <summary>ACTOR_ETCD_SPECS_ETCD names the etcd to compare with, in place of Debian's.</summary>
    public static string? EtcdBinary => Environment.GetEnvironmentVariable("ACTOR_ETCD_SPECS_ETCD");
}
