using System.Diagnostics;
using ActorEtcd.Host.Api.Backends;
using ActorEtcd.Host.Member.AkkaPersistence;
using Akka.Actor;
using Akka.Configuration;
using Akka.Pattern;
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
    private readonly WriteBreaker _breaker;

    /// <summary>That of the last <see cref="RevisionSeen"/>.</summary>
    private long _revision;

    public EtcdSnapshotStore(Config config)
    {
        // Akka names the actor by its plug-in id.
        _store = new PluginStore(_system, PluginSettings.Read(_system, Self.Path.Name)) { Plugin = Self };
        _snapshots = new SnapshotLog(_store, TimeProvider.System);
        _breaker = new WriteBreaker(_system.Scheduler, config.GetConfig("circuit-breaker"));
    }

    public override Task<PersistenceHealthCheckResult> CheckHealthAsync(CancellationToken cancellationToken = default)
        => PluginHealth.CheckAsync(_store, _breaker, base.CheckHealthAsync(cancellationToken), helpsToFreeSpace: true, cancellationToken);

    /// <summary>
    /// Handles saves and deletions in place of the base class. After a failed save, that would delete the snapshot at the same sequence
    /// number, which may be an acknowledged one. See also <see cref="WriteBreaker"/>.
    /// </summary>
    protected override bool AroundReceive(Receive receive, object message)
    {
        switch (message)
        {
            case SaveSnapshot { Metadata: var given } request:
                var metadata = given.Timestamp == DateTime.MinValue ? new SnapshotMetadata(given.PersistenceId, given.SequenceNr, DateTime.UtcNow) : given;
                return Respond(SaveFencedAsync(metadata, request.Snapshot), new SaveSnapshotSuccess(metadata), cause => new SaveSnapshotFailure(given, cause));
            case DeleteSnapshot { Metadata: var one }:
                return Respond(DeleteFencedAsync(one.PersistenceId, CriteriaOf(one)), new DeleteSnapshotSuccess(one), cause => new DeleteSnapshotFailure(one, cause));
            case DeleteSnapshots { PersistenceId: var id, Criteria: var criteria }:
                return Respond(DeleteFencedAsync(id, criteria), new DeleteSnapshotsSuccess(criteria), cause => new DeleteSnapshotsFailure(criteria, cause));
            case LoadSnapshot load when SnapshotSelectionCriteria.None.Equals(load.Criteria):
                // The base class would respond without a read. These criteria match nothing either.
                return base.AroundReceive(receive, new LoadSnapshot(load.PersistenceId, new SnapshotSelectionCriteria(-1), load.ToSequenceNr));
            case RevisionSeen seen:
                _revision = seen.Revision;
                return true;
            default:
                return base.AroundReceive(receive, message);
        }

        bool Respond(Task operation, object success, Func<Exception, object> failure)
        {
            PluginRequests.Respond(Context, message, Sender, operation, success, failure);
            return true;
        }
    }

    protected override async Task<SelectedSnapshot?> LoadAsync(string persistenceId, SnapshotSelectionCriteria criteria, CancellationToken cancellationToken)
        => await _queue.RunAsync(persistenceId, () => _snapshots.LoadAsync(persistenceId, criteria, cancellationToken)).ConfigureAwait(false) is { } found
            ? new SelectedSnapshot(found.Metadata, found.Payload.Deserialize(_system))
            : null;

    protected override Task SaveAsync(SnapshotMetadata metadata, object snapshot, CancellationToken cancellationToken) => throw Bypassed();

    protected override Task DeleteAsync(SnapshotMetadata metadata, CancellationToken cancellationToken) => throw Bypassed();

    protected override Task DeleteAsync(string persistenceId, SnapshotSelectionCriteria criteria, CancellationToken cancellationToken) => throw Bypassed();

    private static UnreachableException Bypassed() => new($"{nameof(AroundReceive)} handles all saves and deletions");

    // Without a timestamp, the sequence number alone identifies the snapshot.
    private static SnapshotSelectionCriteria CriteriaOf(SnapshotMetadata metadata)
        => new(metadata.SequenceNr, metadata.Timestamp == DateTime.MinValue ? DateTime.MaxValue : metadata.Timestamp, metadata.SequenceNr);

    private async Task SaveFencedAsync(SnapshotMetadata metadata, object snapshot)
    {
        var fence = new PurgeFence(_store, metadata.PersistenceId, _revision, Sender.IsAlive);
        var payload = Payload.Of(_system, snapshot, _store.Settings.Serializer);
        try
        {
            await WriteAsync(PersistenceStep.Snapshot, fence.Id, limit =>
                _snapshots.SaveAsync(fence, metadata, payload, limit)).ConfigureAwait(false);
        }
        catch (Exception failure) when (failure is not OpenCircuitException)
        {
            // Removes the unfinished upload. A later save or deletion repeats a sweep that fails.
            _ = _queue.RunAsync(fence.Id, () => _snapshots.SweepAsync(fence, CancellationToken.None)).Observed();
            throw;
        }
    }

    private async Task DeleteFencedAsync(string id, SnapshotSelectionCriteria criteria)
    {
        var fence = new PurgeFence(_store, id, _revision, Sender.IsAlive);
        await WriteAsync(PersistenceStep.Deletion, id, limit => _snapshots.DeleteAsync(fence, criteria, limit))
            .ConfigureAwait(false);
    }

    private Task WriteAsync(PersistenceStep step, string id, Func<CancellationToken, Task> write)
        => _breaker.RunAsync(limit => _queue.RunAsync(id, () => _store.RunAsync(step, id, () => write(limit))));
}
