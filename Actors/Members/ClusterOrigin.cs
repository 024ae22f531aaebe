using System.Collections.Immutable;
using ActorEtcd.Log;

namespace ActorEtcd.Members;

/// <summary>
/// Whether a recovered cluster replaces its source or copies it, which only the recovery can know. Old checkpoints lack
/// it, so no hash includes it and apply never reads it. Property names are part of the backup's format.
/// </summary>
/// <param name="Revision">The last one of the source.</param>
/// <param name="Replaced">Newest first; empty for a copy.</param>
internal sealed record ClusterOrigin(bool IsCopy, long Revision, ImmutableArray<ReplacedLog> Replaced);

/// <summary>The log of a replaced cluster, as far as the recovery has seen it.</summary>
/// <param name="Terms">Its last leaderships.</param>
/// <param name="IsKept">Whether the replacement began with all of it. Otherwise the operator gave up a part.</param>
/// <param name="Record">The name of the cluster's record at its arbiter; 0 if none is known.</param>
internal sealed record ReplacedLog(
    ulong ClusterId, ImmutableArray<TermStart> Terms, long LastIndex, bool IsKept, ulong Record);
