using System.Globalization;
using System.Security.Cryptography;
using ActorEtcd.Specs.Processes.Support;
using ActorEtcd.Specs.Support;

namespace ActorEtcd.Specs.Processes.Chaos.Machines;

/// <summary>What every member of a run sees of its machine, and how long it keeps history.</summary>
/// <param name="Processors">The CPUs that are reported to a member, whatever the real machine has.</param>
internal sealed record ChaosMachine(int Processors, int HeapMib)
{
    /// <summary>That of <c>init</c>. No run lasts so long.</summary>
    private static readonly TimeSpan Hour = TimeSpan.FromHours(1);

    /// <summary>The CPU quota of each member; null for none.</summary>
    public int? Millicores { get; init; }

    public TimeSpan? Retention { get; init; }

    /// <summary>A version of conda-forge's OpenSSL; null for the system's.</summary>
    public string? OpenSsl { get; init; }

    /// <summary>The retention, if members compact by it while the run lasts.</summary>
    public TimeSpan? ShortRetention => Retention < Hour ? Retention : null;

    public string[] Arguments => Retention is { } kept ? ["--auto-compaction-retention", $"{kept.TotalSeconds}s"] : [];

    private string OpenSslFolder => Path.GetFullPath(
        Path.Combine(CondaPackage.Program($"openssl={OpenSsl}", "openssl"), "..", "..", "lib"));

    /// <summary>
    /// Draws all parts. Outside long runs it is a <see cref="Mild"/> machine with the system's OpenSSL, so that the run
    /// needs neither root nor micromamba, and passes beside other specs.
    /// </summary>
    public static ChaosMachine Draw(int seed) => Draw(seed, SpecEnvironment.IsLong);

    public static ChaosMachine Draw(int seed, bool isLong)
    {
        // The first numbers of neighbouring seeds would be alike, and equal those of the fault plan.
        var random = new Random(BitConverter.ToInt32(SHA256.HashData(BitConverter.GetBytes(seed))));
        T Any<T>(params T[] choices) => choices[random.Next(choices.Length)];
        var drawn = new ChaosMachine(Any(1, 2, 4, 16, 64), Any(192, 384, 1024, 4096))
        {
            Millicores = Any<int?>(null, null, 250, 500),
            Retention = Any<TimeSpan?>(null, Hour, TimeSpan.FromSeconds(2), TimeSpan.FromSeconds(4)),
            OpenSsl = Any<string?>(null, "1.1.1", "3.6", "4.0"),
        };
        return !isLong ? drawn.Mild() with { OpenSsl = null }
            : CpuQuota.IsAvailable ? drawn
            : drawn with { Millicores = null };
    }

    /// <summary>For checks that need old revisions, or that count retries.</summary>
    public ChaosMachine Mild() => this with { Millicores = null, Retention = Retention is null ? null : Hour };

    public Dictionary<string, string> Variables()
    {
        var variables = new Dictionary<string, string>
        {
            ["DOTNET_PROCESSOR_COUNT"] = Processors.ToString(CultureInfo.InvariantCulture),
            ["DOTNET_GCHeapHardLimit"] = ((long)HeapMib << 20).ToString("x", CultureInfo.InvariantCulture),
        };
        if (OpenSsl is not null)
        {
            variables["LD_LIBRARY_PATH"] = OpenSslFolder;
            variables["DOTNET_OPENSSL_VERSION_OVERRIDE"] = OpenSsl == "1.1.1" ? "1.1" : OpenSsl.Split('.')[0];
        }

        return variables;
    }

    /// <summary>.NET silently takes the system's OpenSSL if it cannot load the chosen one.</summary>
    public void CheckOpenSslOf(MemberProcess member)
    {
        if (OpenSsl is null || SpecEnvironment.ServerUnderTest == ServerKind.Etcd)
        {
            return;
        }

        string[] mapped =
        [
            .. File.ReadLines($"/proc/{member.ProcessId}/maps")
                .Where(static line => line.Contains("/libssl.so", StringComparison.Ordinal))
                .Select(static line => line[line.IndexOf('/', StringComparison.Ordinal)..])
                .Distinct(),
        ];
        if (mapped is not [var only] || !only.Contains($"/openssl-{OpenSsl}/", StringComparison.Ordinal))
        {
            throw new InvalidOperationException($"a member uses [{string.Join(", ", mapped)}], not OpenSSL {OpenSsl}");
        }
    }

    public override string ToString() => string.Join(
        ", ",
        $"{Processors} CPUs",
        $"a heap of {HeapMib} MiB",
        Millicores is null ? "no CPU quota" : $"{Millicores} millicores",
        Retention is { } kept ? $"a retention of {kept.TotalSeconds} s" : "no retention",
        OpenSsl is null ? "the system's OpenSSL" : $"OpenSSL {OpenSsl}");
}
