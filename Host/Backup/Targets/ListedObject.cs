namespace ActorEtcd.Host.Backup.Targets;

/// <summary>What a listing says about an object.</summary>
/// <param name="Bytes">The stored size; zero for a directory.</param>
/// <param name="IsCold">
/// Whether a read needs a restore from cold storage first. Listings do not show the archive tiers of S3 Intelligent-Tiering, so only a
/// read finds those, with a <see cref="ColdObjectException"/>.
/// </param>
internal readonly record struct ListedObject(long Bytes, bool IsCold = false);
