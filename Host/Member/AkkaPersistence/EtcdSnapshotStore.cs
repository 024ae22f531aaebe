using ActorEtcd.Host.Member.AkkaPersistence;
using Akka.Actor;
using Akka.Configuration;
using Akka.Persistence;
using Akka.Persistence.Snapshot;

#pragma warning disable IDE0130 // The namespace is part of a released name.
namespace ActorEtcd.Plugin;

/// <summary>The snapshots of an application's persistent actors, in the store of their actor system.</summary>
internal sealed class EtcdSnapshotStore(Config config) : SnapshotStore
{
    private readonly ExtendedActorSystem _system = (ExtendedActorSystem)Context.System;
    private readonly SnapshotLog _snapshots = new(new PluginStore(Context.System, PluginSettings.Read(config)), TimeProvider.System);
    private readonly KeyedQueue _queue = new();

    protected override async Task<SelectedSnapshot?> LoadAsync(string persistenceId, SnapshotSelectionCriteria criteria, CancellationToken cancellationToken)
        => await _queue.RunAsync(persistenceId, () => _snapshots.LoadAsync(persistenceId, criteria, cancellationToken)).ConfigureAwait(false) is { } found
            ? new SelectedSnapshot(found.Metadata, found.Payload.Deserialize(_system))
            : null;

    protected override async Task SaveAsync(SnapshotMetadata metadata, object snapshot, CancellationToken cancellationToken)
    {
        var payload = Payload.Of(_system, snapshot);
        await _queue.RunAsync(metadata.PersistenceId, () => _snapshots.SaveAsync(metadata, payload, cancellationToken)).ConfigureAwait(false);
    }

    // Without a timestamp, the sequence number alone identifies the snapshot.
    protected override Task DeleteAsync(SnapshotMetadata metadata, CancellationToken cancellationToken) => DeleteAsync(
        metadata.PersistenceId,
        new SnapshotSelectionCriteria(metadata.SequenceNr, metadata.Timestamp == DateTime.MinValue ? DateTime.MaxValue : metadata.Timestamp, metadata.SequenceNr),
        cancellationToken);

    protected override Task DeleteAsync(string persistenceId, SnapshotSelectionCriteria criteria, CancellationToken cancellationToken)
        => _queue.RunAsync(persistenceId, () => _snapshots.DeleteAsync(persistenceId, criteria, cancellationToken));
}
