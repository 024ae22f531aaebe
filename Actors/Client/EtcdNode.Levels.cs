using ActorEtcd.Members;

namespace ActorEtcd.Client;

/// <summary>The gate that keeps a new feature unused until every member supports it.</summary>
public sealed partial class EtcdNode
{
    internal FeatureLevels Levels => Settings.Peers.Levels;

    /// <summary>The highest feature level that every member supports, as far as this member knows.</summary>
    internal int ClusterLevel => Levels.ClusterLevel(Members, Settings.Raft.Id);

    /// <summary>Puts a feature level in use. From then on the cluster refuses binaries below it.</summary>
    /// <exception cref="EtcdException"><see cref="EtcdError.NotCapable"/>: a member is not known to support the level.</exception>
    internal async ValueTask UseLevelAsync(int level)
    {
        if (level <= Levels.InUse)
        {
            return;
        }

        // A stale member list could omit a member that was just added.
        await LinearizeAsync().ConfigureAwait(false);

        // An actor completed the read, and its thread must not wait for the fsync below.
        await Task.CompletedTask.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        if (level > ClusterLevel)
        {
            throw new EtcdException(EtcdError.NotCapable);
        }

        Levels.Raise(level);

        // Raising the level closed the peer connections. A proposal forwarded before they are back would be lost.
        await LinearizeAsync().ConfigureAwait(false);
    }
}
