using System.Collections.Immutable;
using ActorEtcd.Messages;

namespace ActorEtcd.Store;

/// <summary>
/// The multi-version key-value store, with one writer (the apply actor) and any number of readers. Changes are invisible until
/// <see cref="Publish"/>. A request is atomic: it changes nothing if it throws <see cref="EtcdException"/>, or
/// <see cref="SegmentCorruptedException"/>, after which it can be retried once the record is repaired. The store is deterministic.
/// </summary>
internal sealed partial class MvccStore
{
    /// <summary>A list that grew beyond this releases its memory afterwards.</summary>
    private const int SpareItemsMax = 1 << 16;

    private readonly ISegmentStorage _storage;
    private readonly ILeaseSet _leases;
    private readonly StoreSettings _settings;
    private readonly ImmutableArray<StoreChange>.Builder _changes = ImmutableArray.CreateBuilder<StoreChange>();
    private KeyIndex _index = new();

    // In order of revision; the last one is appended to unless it is sealed.
    private ImmutableArray<Segment> _segments = [];

    // The cached size of all segments but the last. Code that changes one of them must clear it.
    private StoreSize? _sizeOfOlder;
    private long _revision;
    private long _compactRevision;
    private ulong _historyHash;

    // Changes of the request in progress, which make up the main revision after _revision.
    private int _sub;

    // The state before the current request, for undoing it.
    private (ulong HistoryHash, ulong WrittenSum, ulong IndexDigest, long MaxRevision, int Segments) _before;
    private StoreView _view;

    /// <summary>An empty store.</summary>
    public MvccStore(ISegmentStorage storage, ILeaseSet leases, StoreSettings settings)
        : this(storage, leases, settings, StoreManifest.Empty)
    {
    }

    private MvccStore(ISegmentStorage storage, ILeaseSet leases, StoreSettings settings, StoreManifest manifest)
    {
        _storage = storage;
        _leases = leases;
        _settings = settings;
        _revision = manifest.Revision;
        _compactRevision = manifest.CompactRevision;
        _historyHash = manifest.HistoryHash;
        _view = NewView(appliedIndex: 0, term: 0);
    }

    /// <summary>The latest published view. Thread-safe.</summary>
    public StoreView View => Volatile.Read(ref _view);

    /// <summary>The newest main revision, published or not.</summary>
    public long Revision => _revision;

    public long CompactRevision => _compactRevision;

    /// <summary>A checksum over the revisions and contents of all records that this object has appended.</summary>
    public ulong WrittenSum { get; private set; }

    /// <summary>The bytes in use, including unpublished changes. The quota applies to this size.</summary>
    public StoreSize Size
    {
        get
        {
            var older = _sizeOfOlder ??= SizeOfOlder();
            return _segments is [.., var last] ? new StoreSize(older.TotalBytes + last.Length, older.LiveBytes + last.LiveBytes) : older;
        }
    }

    /// <summary>
    /// The changes since the last <see cref="Publish"/>, in order; those of one request have one main revision.
    /// </summary>
    public IReadOnlyList<StoreChange> Changes => _changes;

    /// <summary>How many changes of single keys the <see cref="Changes"/> stand for.</summary>
    public long ChangedKeys { get; private set; }

    /// <summary>How much of the index they have copied or removed, which the last view still keeps alive.</summary>
    public long ReplacedIndexBytes => _index.Version.BytesReplacedSince(_view.Index) ?? 0;

    /// <summary>Set for a request whose result no client awaits, so that it collects no records.</summary>
    public bool OmitsRecords { get; set; }

    /// <summary>Prefetches the index for keys that are about to be put.</summary>
    public void LookAhead(KeyLookahead keys) => _index.LookAhead(keys);

    public PutResult Put(PutRequest request)
    {
        CheckLease(request);
        CheckPreviousExists(request);
        var result = Whole(request, static (store, request) => store.ApplyPut(request, isWholeRequest: true));
        EndRequest();
        return result;
    }

    public DeleteRangeResult DeleteRange(DeleteRangeRequest request)
    {
        var result = Whole(request, static (store, request) => store.ApplyDeleteRange(request));
        EndRequest();
        return result;
    }

    /// <summary>Deletes keys in one main revision, in key order, for a lease revocation.</summary>
    public DeleteRangeResult DeleteKeys(SortedSet<Bytes> keys)
    {
        var deleted = Whole(keys, static (store, keys) =>
        {
            var many = store.PrepareDelete(keys.Count);
            return keys.Count(key => store.ApplyDelete(key, prevKvs: null, many));
        });
        var result = new DeleteRangeResult(VisibleRevision, deleted, []);
        EndRequest();
        return result;
    }

    /// <summary>A range as the writer sees it, unpublished changes included.</summary>
    public RangeResult Range(RangeRequest request) =>
        RangeEvaluation.Run(_index.Tree, request, VisibleRevision, _compactRevision);

    /// <summary>
    /// Makes revisions below the given one unreadable. Their records are removed later by
    /// <see cref="CompactSlice"/>. Returns the current revision.
    /// </summary>
    public long Compact(long revision)
    {
        if (revision <= _compactRevision)
        {
            throw new EtcdException(EtcdError.Compacted);
        }

        if (revision > _revision)
        {
            throw new EtcdException(EtcdError.FutureRev);
        }

        _newCompactions = _newCompactions.Add((_compactRevision, revision));
        _compactRevision = revision;
        return _revision;
    }

    /// <summary>
    /// Raises the revision above those of writes that may have been lost, and marks it compacted. Watchers must then
    /// list again, and no fencing revision is repeated. Does nothing unless the amount is positive.
    /// </summary>
    /// <returns>The new revision.</returns>
    public long Bump(long amount)
    {
        if (Math.Min(amount, (long.MaxValue / 2) - _revision) is > 0 and var step)
        {
            SkipTo(_revision + step, _revision + step);
        }

        return _revision;
    }

    /// <summary>Atomically makes all changes so far visible to readers.</summary>
    public PublishedBatch Publish(long appliedIndex, long term)
    {
        Invariant.Check(_sub == 0, $"published in the middle of a request, after {_sub} changes");
        Invariant.Check(_view.HasIndex, $"published entry {appliedIndex} after the index was released");
        var view = NewView(appliedIndex, term);
        _newCompactions = [];
        var changes = _changes.Capacity > SpareItemsMax ? _changes.DrainToImmutable() : _changes.ToImmutable();
        _changes.Clear();
        ChangedKeys = 0;
        Volatile.Write(ref _view, view);
        return new PublishedBatch(view, changes);
    }

    /// <summary>Returns a manifest of the current state, to be made durable by <see cref="ISegmentStorage.Flush"/>.</summary>
    public StoreManifest Capture()
    {
        Invariant.Check(_sub == 0, $"captured in the middle of a request, after {_sub} changes");
        return new StoreManifest(
            _revision, _compactRevision, _historyHash, [.. _segments.Concat(_staged).Select(segment => SegmentInfos.Of(segment, 0))])
        {
            StagedSegments = _staged.Count,
            IndexDigest = _indexDigest,
        };
    }

    /// <summary>Frees the index for that of the store that replaces this one. Nothing may change afterwards.</summary>
    public void ReleaseIndex()
    {
        _index = new KeyIndex();
        _garbage.Clear();
        _tombstonesAtCompaction.Clear();
        _revisits.Clear();
        _revisits.TrimExcess();
        Volatile.Write(ref _view, _view.WithoutIndex());
    }

    /// <summary>Drops all segments except those of the store that replaces this one.</summary>
    public void Abandon(StoreManifest successor)
    {
        var kept = successor.Segments.Select(info => info.Id).ToHashSet();
        foreach (var segment in _segments.Concat(_staged).Where(segment => !kept.Contains(segment.Id)))
        {
            _storage.Drop(segment);
        }

        AbandonRewrite();
    }

    // The revision that a reader inside the request sees: that of the request itself as soon as it changed something.
    private long VisibleRevision => _sub == 0 ? _revision : _revision + 1;

    private StoreView NewView(long appliedIndex, long term) => new(
        _index.Freeze(_revision), _revision, _compactRevision, _historyHash, appliedIndex, term, Size)
    {
        Index = _index.Version,
        IndexBytes = _index.MemoryBytes - UncountedBytes,
        UncountedBytes = UncountedBytes,
        IsCompacting = IsCompacting,
        Standby = Standby,
        Quotas = Quotas,
        NewCompactions = _newCompactions,
        UnreportedRevision = _unreportedRevision,
    };

    private StoreSize SizeOfOlder()
    {
        var total = _rewrite?.OutputBytes ?? 0;
        var live = _rewrite?.OutputLiveBytes ?? 0;
        for (var index = 0; index < _segments.Length - 1; index++)
        {
            total += _segments[index].Length;
            live += _segments[index].LiveBytes;
        }

        return new StoreSize(total, live);
    }

    // Runs a request atomically: its changes are undone if it must be applied again.
    private TResult Whole<TRequest, TResult>(TRequest request, Func<MvccStore, TRequest, TResult> apply)
    {
        try
        {
            return apply(this, request);
        }
        catch (Exception e) when (e is SegmentCorruptedException or NoRoomForCopiesException)
        {
            TakeBack();
            throw;
        }
    }

    private void EndRequest()
    {
        if (_sub > 0)
        {
            _revision++;
            ChangedKeys += _sub;
            _sub = 0;
            SettleQuotas();
        }
    }

    private void CheckLease(PutRequest request)
    {
        if (!request.Lease.IsNone && !_leases.Exists(request.Lease))
        {
            throw new EtcdException(EtcdError.LeaseNotFound);
        }
    }

    private void CheckPreviousExists(PutRequest request)
    {
        if ((request.IgnoreValue || request.IgnoreLease)
            && _index.Tree.Find(request.Key.Span) is not { IsTombstone: false })
        {
            throw new EtcdException(EtcdError.KeyNotFound);
        }
    }
}
