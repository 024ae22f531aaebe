using ActorEtcd.Host.Protos.Etcdserverpb;
using ActorEtcd.Host.Protos.Mvccpb;
using ActorEtcd.Messages;
using ActorEtcd.Store;

namespace ActorEtcd.Host.Member.Standby;

/// <summary>
/// Turns the responses of a watch over all keys into commands that each apply whole revisions. The watch starts at the store's own revision:
/// the source then reports a compaction that may have taken part of the next one, and the first events show whether the histories agree.
/// </summary>
/// <param name="start">The store when the watch was opened.</param>
/// <param name="submit">Completes when the command is applied.</param>
/// <param name="newCopyId">Makes the id of a <see cref="RecordCopy"/>.</param>
internal sealed class RevisionWriter(StoreView start, Func<StandbyRequest, Task> submit, Func<ulong> newCopyId)
{
    /// <summary>A larger revision is staged, so that neither this buffer nor a log entry grows with it.</summary>
    public const int RevisionBytesMax = 4 << 20;

    private readonly long _firstRevision = start.Revision;
    private readonly List<SourceRecord> _whole = [];
    private readonly List<SourceRecord> _open = [];

    // Released at the first new revision, because a view keeps deleted segments in memory.
    private StoreView? _start = start;
    private RecordCopy? _large;
    private long _wholeBytes;
    private long _openBytes;
    private long _openEvents;

    /// <summary>The last revision that was received completely.</summary>
    public long Revision { get; private set; } = start.Revision;

    public bool HasAdvanced => Revision > _firstRevision;

    /// <summary>Whether the store's last revision has a put, and the source has yet to repeat one.</summary>
    public bool AwaitsRepeatedPut { get; private set; } = EndsWithPut(start);

    /// <returns>False if the events do not continue the store's history. The writer must not be given more then.</returns>
    public async ValueTask<bool> AddAsync(WatchResponse response)
    {
        foreach (var change in response.Events)
        {
            var main = change.Kv?.ModRevision ?? 0;
            if (main < _firstRevision && _start is not null)
            {
                // The watch was opened before the snapshot that the store has.
                continue;
            }

            if (main == _firstRevision && _start is { } view)
            {
                if (!IsIn(view, change))
                {
                    return false;
                }

                AwaitsRepeatedPut &= change.Type == Event.Types.EventType.Delete;
                continue;
            }

            _start = null;
            if (main == Revision + 2)
            {
                await EndRevisionAsync().ConfigureAwait(false);
            }

            if (main != Revision + 1 || AwaitsRepeatedPut)
            {
                return false;
            }

            await AddAsync(RecordOf(change, new Revision(main, _openEvents++))).ConfigureAwait(false);
        }

        if (!response.Fragment && response.Events.Count > 0)
        {
            await EndRevisionAsync().ConfigureAwait(false);
        }

        return true;
    }

    /// <summary>Applies the revisions that are complete.</summary>
    public async ValueTask FlushAsync()
    {
        if (_whole.Count > 0)
        {
            var last = _whole[^1].Revision.Main;
            Invariant.Check(last == Revision, $"revision {last} would be applied, but {Revision} is complete");
            await submit(new StandbyRequest.Append([.. _whole])).ConfigureAwait(false);
            _whole.Clear();
            _wholeBytes = 0;
        }
    }

    private static SourceRecord RecordOf(Event change, Revision revision)
    {
        var kv = change.Kv;
        return change.Type == Event.Types.EventType.Delete
            ? new SourceRecord(revision, IsTombstone: true, KeyValueEncoding.EncodeDeletion(kv.Key.Span, modRevision: 0))
            : new SourceRecord(
                revision,
                IsTombstone: false,
                KeyValueEncoding.Encode(kv.Key.Span, kv.CreateRevision, kv.ModRevision, kv.Version, kv.Value.Span, new LeaseId(kv.Lease)));
    }

    private static bool EndsWithPut(StoreView view)
        => view.Events(view.Revision, view.Revision).Any(record => !record.IsTombstone && view.TryGet(record.Key.ToArray(), revision: 0, out _));

    private static bool IsIn(StoreView view, Event change)
    {
        var exists = view.TryGet(change.Kv.Key.Memory, revision: 0, out var stored);

        // A transaction can both put and delete a key, in either order.
        return change.Type == Event.Types.EventType.Delete
            ? !exists || Store.KeyValue.Parse(stored.Span).CreateRevision == view.Revision
            : exists ? stored.Span.SequenceEqual(RecordOf(change, default).Record.Span) : view.IsDeletedLast(change.Kv.Key.Memory);
    }

    private async ValueTask AddAsync(SourceRecord record)
    {
        if (_large is not null)
        {
            await _large.AddAsync(record).ConfigureAwait(false);
            return;
        }

        _open.Add(record);
        _openBytes += RecordCopy.SizeOf(record);
        if (_openBytes > RevisionBytesMax)
        {
            await FlushAsync().ConfigureAwait(false);
            _large = new RecordCopy(submit, newCopyId(), Revision);
            foreach (var earlier in _open)
            {
                await _large.AddAsync(earlier).ConfigureAwait(false);
            }

            _open.Clear();
            _openBytes = 0;
        }
    }

    private async ValueTask EndRevisionAsync()
    {
        if (_openEvents == 0)
        {
            return;
        }

        if (_large is not null)
        {
            await _large.CommitAsync(Revision + 1, compactRevision: -1).ConfigureAwait(false);
            _large = null;
        }

        Revision++;
        _whole.AddRange(_open);
        _wholeBytes += _openBytes;
        _open.Clear();
        _openBytes = _openEvents = 0;
        if (_wholeBytes >= RecordCopy.PartBytes)
        {
            await FlushAsync().ConfigureAwait(false);
        }
    }
}
