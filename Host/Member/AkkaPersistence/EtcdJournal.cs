using System.Collections.Concurrent;
using System.Collections.Immutable;
using System.Diagnostics;
using ActorEtcd.Host.Api.Backends;
using ActorEtcd.Host.Member.AkkaPersistence;
using ActorEtcd.Persistence.Journal;
using Akka.Actor;
using Akka.Configuration;
using Akka.Event;
using Akka.Persistence;
using Akka.Persistence.Journal;

#pragma warning disable IDE0130 // The namespace is part of a released name.
namespace ActorEtcd.Plugin;

/// <summary>The journal of an application's persistent actors, in the store of their actor system.</summary>
internal sealed class EtcdJournal : AsyncWriteJournal
{
    private readonly ExtendedActorSystem _system = (ExtendedActorSystem)Context.System;
    private readonly KeyedQueue _queue = new();
    private readonly PluginStore _store;
    private readonly ActorEtcd.Host.Member.AkkaPersistence.EventLog _events;
    private readonly EventWriter _writer;
    private readonly WriteBreaker _breaker;

    /// <summary>
    /// The snapshots beyond the journal's head from which an id has recovered, until its next write. Only that write
    /// may leave a gap, because a snapshot stands for the missing events. Readers of the id may recover from others.
    /// </summary>
    private readonly ConcurrentDictionary<string, (long Head, ImmutableHashSet<long> Snapshots)> _ahead = [];

    /// <summary>That of the last <see cref="RevisionSeen"/>.</summary>
    private long _revision;

    public EtcdJournal(Config config)
    {
        // Akka names the actor by its plug-in id.
        _store = new PluginStore(_system, PluginSettings.Read(_system, Self.Path.Name)) { Plugin = Self };
        _events = new ActorEtcd.Host.Member.AkkaPersistence.EventLog(_store);
        _writer = new EventWriter(_store);
        _breaker = new WriteBreaker(_system.Scheduler, config.GetConfig("circuit-breaker"));
    }

    public override Task<PersistenceHealthCheckResult> CheckHealthAsync(CancellationToken cancellationToken = default)
        => PluginHealth.CheckAsync(_store, _breaker, base.CheckHealthAsync(cancellationToken), helpsToFreeSpace: false, cancellationToken);

    public override Task<long> ReadHighestSequenceNrAsync(string persistenceId, long fromSequenceNr, CancellationToken cancellationToken)
        => _queue.RunAsync(persistenceId, async () =>
        {
            var head = 0L;
            await _store.RunAsync(PersistenceStep.Recovery, persistenceId, async () =>
                head = await _events.FenceAsync(persistenceId, cancellationToken).ConfigureAwait(false))
                .ConfigureAwait(false);
            var known = _ahead.TryGetValue(persistenceId, out var ahead) && ahead.Head == head ? ahead.Snapshots : [];
            if (fromSequenceNr > head)
            {
                _ahead[persistenceId] = (head, known.Add(fromSequenceNr));
            }
            else if (known.IsEmpty)
            {
                _ahead.TryRemove(persistenceId, out _);
            }

            return head;
        });

    public override async Task ReplayMessagesAsync(
        IActorContext context, string persistenceId, long fromSequenceNr, long toSequenceNr, long max, Action<IPersistentRepresentation> recoveryCallback)
    {
        var (highest, _) = await _events.HeadAsync(persistenceId, CancellationToken.None).ConfigureAwait(false);
        await foreach (var page in _events.PagesAsync(persistenceId, fromSequenceNr, toSequenceNr, highest, CancellationToken.None).ConfigureAwait(false))
        {
            foreach (var record in page.Select(EventRecord.Decode))
            {
                foreach (var (sequenceNr, stored) in record.Between(fromSequenceNr, toSequenceNr))
                {
                    if (max-- <= 0)
                    {
                        return;
                    }

                    recoveryCallback(new Persistent(
                        stored.Payload.Deserialize(_system), sequenceNr, persistenceId, stored.Manifest, false, ActorRefs.NoSender, record.WriterGuid, stored.Timestamp));
                }
            }
        }
    }

    /// <summary>
    /// Handles writes and deletions in place of the base class, which hides the writing actor and the failures of event adapters. Fencing needs both.
    /// </summary>
    protected override bool AroundReceive(Receive receive, object message)
    {
        switch (message)
        {
            case WriteMessages request:
                Write(request);
                return true;
            case Written written:
                WriteResponses.Send(written.Request, Self, written.Rejected, written.Failure);
                return true;
            case DeleteMessagesTo { ToSequenceNr: var to } request:
                PluginRequests.Respond(Context, request, request.PersistentActor, DeleteAsync(request), new DeleteMessagesSuccess(to), cause => new DeleteMessagesFailure(cause, to));
                return true;
            case RevisionSeen seen:
                _revision = seen.Revision;
                return true;
            default:
                return base.AroundReceive(receive, message);
        }
    }

    protected override Task<IImmutableList<Exception>> WriteMessagesAsync(IEnumerable<AtomicWrite> messages, CancellationToken cancellationToken)
        => throw new UnreachableException($"{nameof(AroundReceive)} handles all writes");

    protected override Task DeleteMessagesToAsync(string persistenceId, long toSequenceNr, CancellationToken cancellationToken)
        => throw new UnreachableException($"{nameof(AroundReceive)} handles all deletions");

    protected override void PostStop()
    {
        _writer.Stop();
        base.PostStop();
    }

    private void Write(WriteMessages request)
    {
        var writes = request.Messages.OfType<AtomicWrite>().ToList();
        if (writes is not [{ PersistenceId: var id, LowestSequenceNr: var first }, ..])
        {
            WriteResponses.Send(request, Self, rejected: null, failure: null);
            return;
        }

        _store.Faults?.Persists(_store.Settings.Timeout);
        var (self, revision) = (Self, _revision);
        var followsSnapshot = _ahead.TryRemove(id, out var ahead) && ahead.Snapshots.Contains(first - 1);
        var batch = new WriteBatch(_store.Settings, id, request.PersistentActor.IsAlive)
        {
            Head = followsSnapshot ? ahead.Head : null,
        };
        try
        {
            writes.ForEach(write => batch.Add(write, Serialize));
        }
        catch (Exception failure)
        {
            WriteResponses.Send(request, self, rejected: null, failure);
            return;
        }

        _ = _queue.RunAsync(id, async () =>
        {
            var writing = Task.CompletedTask;
            try
            {
                await _breaker.RunAsync(_ => writing = _store.RunAsync(
                    PersistenceStep.Persist, id, () => _writer.WriteAsync(batch.Appends, revision)))
                    .ConfigureAwait(false);
                self.Tell(new Written(request, batch.Rejected, Failure: null));
            }
            catch (Exception failure)
            {
                _store.Faults?.Count(StoreSetback.FailedPersist);
                self.Tell(new Written(request, batch.Rejected, failure));

                // The breaker's timeout does not end the write, and the id's next operation must follow it.
                await writing.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
        });
    }

    // A long deletion must not hold up the actor's next writes, so it only waits for the earlier ones and deletes nothing beyond them.
    private async Task DeleteAsync(DeleteMessagesTo request)
    {
        var fence = new PurgeFence(_store, request.PersistenceId, _revision, request.PersistentActor.IsAlive);
        await _breaker.RunAsync(async limit =>
        {
            var (highest, _) = await _queue.RunAsync(fence.Id, () => _events.HeadAsync(fence.Id, limit)).ConfigureAwait(false);
            await _store.RunAsync(PersistenceStep.Deletion, fence.Id, () =>
                _events.DeleteAsync(fence, request.ToSequenceNr, highest, limit)).ConfigureAwait(false);
        }).ConfigureAwait(false);
    }

    // Only a copy from another journal comes with timestamps, and the base class clears them.
    private EventRecord Serialize(AtomicWrite write)
        => EventRecord.Of(_system, PreparePersistentBatch([write]).Single(), _store.Settings.Serializer, ((IReadOnlyList<IPersistentRepresentation>)write.Payload)[0].Timestamp);

    /// <summary>The journal sends all responses itself, so that those of an actor's next request cannot overtake them.</summary>
    private sealed record Written(WriteMessages Request, Dictionary<AtomicWrite, Exception>? Rejected, Exception? Failure)
        : INoSerializationVerificationNeeded, IDeadLetterSuppression;
}
