using System.Collections.Immutable;
using ActorEtcd.Backup;

namespace ActorEtcd.Host.Backup.Format;

/// <summary>The whole state at the start of a run. It is written after all its pieces.</summary>
/// <param name="Checkpoint">The encoded checkpoint manifest, without the state.</param>
/// <param name="Segments">The pieces of each of its segments.</param>
/// <param name="State">The pieces of the encoded state outside the store.</param>
internal sealed record BaseManifest(
    BackupPoint Point, int FeatureLevel, byte[] Checkpoint, ImmutableArray<ImmutableArray<string>> Segments, ImmutableArray<string> State)
{
    public IEnumerable<string> AllPieces() => Segments.SelectMany(static pieces => pieces).Concat(State);
}
