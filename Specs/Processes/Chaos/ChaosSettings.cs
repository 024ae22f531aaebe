using System.Collections.Immutable;
using ActorEtcd.Specs.Processes.Chaos.Faults;
using ActorEtcd.Specs.Processes.Chaos.Machines;

namespace ActorEtcd.Specs.Processes.Chaos;

/// <summary>The parameters of one chaos run.</summary>
internal sealed record ChaosSettings
{
    public required int Seed { get; init; }

    public required TimeSpan Length { get; init; }

    public int Members { get; init; } = 3;

    /// <summary>Null for the real machine.</summary>
    public ChaosMachine? Machine { get; init; }

    /// <summary>See <see cref="Bursts"/>.</summary>
    public bool HasBursts { get; init; }

    public bool PeerTls { get; init; }

    /// <summary>Clients call by TLS, and show certificates.</summary>
    public bool ClientTls { get; init; }

    /// <summary>The WAL file size, or null for the default. Small files rotate often and hit a full disk sooner.</summary>
    public int? LogFileBytes { get; init; }

    /// <summary>The faults of members, injected one after the other.</summary>
    public ImmutableArray<FaultKind> MemberFaults { get; init; } = [];

    /// <summary>The run goes on beyond its length until each of <see cref="MemberFaults"/> has had its turn.</summary>
    public bool HasEveryMemberFault { get; init; }

    /// <summary>The concurrent faults of links, connections and disks, injected one after the other.</summary>
    public ImmutableArray<FaultKind> LinkFaults { get; init; } = [];

    /// <summary>The longest pause or partition, in election timeouts.</summary>
    public int FaultElectionsMax { get; init; } = 12;

    /// <summary>Few, so that members that were away need checkpoints.</summary>
    public int SnapshotCount { get; init; } = 300;

    /// <summary>Members run with default timeouts and checkpoints, and without the disk fault library.</summary>
    public bool UsesDefaults { get; init; }

    /// <summary>A successor listens on its predecessor's client port, for clients with fixed endpoints.</summary>
    public bool KeepsClientPorts { get; init; }

    /// <summary>Members have different leader priorities.</summary>
    public bool HasPriorities { get; init; }

    /// <summary>Further flags of every member.</summary>
    public ImmutableArray<string> MemberArguments { get; init; } = [];

    /// <summary>Further environment variables of every member.</summary>
    public ImmutableDictionary<string, string> MemberVariables { get; init; } =
        ImmutableDictionary<string, string>.Empty;

    /// <summary>The members' executable; null for the one under test.</summary>
    public string? Program { get; init; }

    /// <summary>A planted fault: see <see cref="ChaosLog.ReadsAreStale"/>.</summary>
    public bool ReadsAreStale { get; init; }

    public override string ToString() =>
        $"seed {Seed}, {Length.TotalSeconds:F0} s, {Members} members{(PeerTls ? ", TLS between them" : "")}"
        + $"{(ClientTls ? ", TLS for clients" : "")}"
        + $"{(LogFileBytes is { } bytes ? $", log files of {bytes} bytes" : "")}"
        + (Machine is null ? "" : $"; {Machine}");
}
