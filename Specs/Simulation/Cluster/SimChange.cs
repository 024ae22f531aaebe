namespace ActorEtcd.Specs.Simulation.Cluster;

/// <summary>One change of one key, as the first member that applied it sent it to its watchers.</summary>
internal sealed record SimChange(long Revision, string Key, bool IsDelete, string Value, long Lease, uint Crc);
