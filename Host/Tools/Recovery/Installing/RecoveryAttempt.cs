using System.Globalization;
using ActorEtcd.Host.Tools.Recovery.Planning;
using ActorEtcd.Log;

namespace ActorEtcd.Host.Tools.Recovery.Installing;

/// <summary>Where a recovered cluster began, as a line in the folder of <c>init</c>.</summary>
/// <param name="Source">The <see cref="SourceFacts.Identity"/> of its chosen source.</param>
internal sealed record RecoveryAttempt(long Revision, ulong ClusterId, long Index, string Source)
{
    /// <summary>The log of its members before their first election.</summary>
    public SourceLog FirstLog => new(ClusterId, TermHistory.From(Index, term: 1), LastTerm: 1, Index, Index);

    /// <summary>Null if the line is corrupt.</summary>
    public static RecoveryAttempt? Parse(string line) => line.Split(' ') is [_, _, _, var source] fields
        && long.TryParse(fields[0], CultureInfo.InvariantCulture, out var revision)
        && ulong.TryParse(fields[1], CultureInfo.InvariantCulture, out var clusterId)
        && long.TryParse(fields[2], CultureInfo.InvariantCulture, out var index)
            ? new(revision, clusterId, index, source)
            : null;

    public override string ToString() => $"{Revision} {ClusterId} {Index} {Source}";
}
