using System.Collections.Immutable;
using ActorEtcd.Host.Tools.Recovery.Planning;

namespace ActorEtcd.Specs.Processes.Chaos.Disasters;

/// <summary>A stretch of a cluster's life. Each key begins with the name of the one in which it was written.</summary>
internal enum Era
{
    /// <summary>Up to the night in which all directories were copied. Every history begins with it.</summary>
    Early,

    Production,

    /// <summary>A forced copy of a directory of that night, with other addresses and the same backup URL.</summary>
    Staging,

    /// <summary>The cluster after it was put back to the night's directories.</summary>
    Reverted,

    /// <summary>The result of a first recovery of production, which clients have used.</summary>
    Recovered,

    /// <summary>A recovery of production that was declared as a copy, but was given the same backup URL.</summary>
    Rehearsal,
}

/// <summary>A directory, a backup or a snapshot, as it was at some moment.</summary>
/// <param name="Holds">The acknowledged keys and roles that it certainly has, and their first revisions.</param>
internal sealed record Remnant(string Path, SourceKind Kind, ImmutableDictionary<string, long> Holds)
{
    public bool IsDamaged { get; init; }

    public bool IsStandby { get; init; }

    public IEnumerable<Era> Eras => Holds.Keys.Select(EraOf).Distinct();

    public static Era EraOf(string key) => Enum.Parse<Era>(key.Split('/')[0]);
}
