using ActorEtcd.Host.Member.AkkaPersistence;
using Akka.Actor;
using Akka.Persistence;
using Akka.Persistence.Snapshot;

#pragma warning disable IDE0130 // The namespace is part of a released name.
namespace ActorEtcd.Plugin;

/// <summary>The snapshots of an application's persistent actors, in the store of their actor system.</summary>
internal sealed class EtcdSnapshotStore : SnapshotStore
{
    private readonly ExtendedActorSystem _system = (ExtendedActorSystem)Context.System;
    private readonly KeyedQueue _queue = new();
    private readonly PluginStore _store;
    private readonly SnapshotLog _snapshots;

    public EtcdSnapshotStore()
    {
        // Akka names the actor by its plug-in id.
        _store = new PluginStore(_system, PluginSettings.Read(_system, Self.Path.Name));
        _snapshots = new SnapshotLog(_store, TimeProvider.System);
    }

    public override Task<PersistenceHealthCheckResult> CheckHealthAsync(CancellationToken cancellationToken = default)
        => PluginHealth.CheckAsync(_store, base.CheckHealthAsync(cancellationToken), helpsToFreeSpace: true, cancellationToken);

    /// <summary>
    /// After a failed save, the base class deletes the snapshot at that sequence number, which may be an acknowledged one. A save is
    /// atomic here, so only its unfinished upload is removed.
    /// </summary>
    protected override bool AroundReceive(Receive receive, object message)
    {
        if (message is not SaveSnapshotFailure { Metadata.PersistenceId: var id })
        {
            return base.AroundReceive(receive, message);
        }

        // A later save or deletion repeats a sweep that fails.
        _ = _queue.RunAsync(id, async () => await _snapshots.SweepAsync(id, CancellationToken.None).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing));
        Sender.Tell(message);
        return true;
    }

    protected override async Task<SelectedSnapshot?> LoadAsync(string persistenceId, SnapshotSelectionCriteria criteria, CancellationToken cancellationToken)
        => await _queue.RunAsync(persistenceId, () => _snapshots.LoadAsync(persistenceId, criteria, cancellationToken)).ConfigureAwait(false) is { } found
            ? new SelectedSnapshot(found.Metadata, found.Payload.Deserialize(_system))
            : null;

    protected override async Task SaveAsync(SnapshotMetadata metadata, object snapshot, CancellationToken cancellationToken)
    {
        var payload = Payload.Of(_system, snapshot, _store.Settings.Serializer);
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
