using System.Collections.Immutable;
using System.Globalization;
using ActorEtcd.Messages;

namespace ActorEtcd.V2;

/// <summary>
/// The v2 state machine (etcd: <c>v2store/store.go</c>, <c>etcdserver/apply_v2.go</c>). Deterministic: it never reads a clock, because
/// each request carries its own timestamp.
/// </summary>
internal sealed partial class V2Store(V2State state)
{
    /// <summary>Some clients send an expiry time before the year 2000 to mean "no expiry".</summary>
    private const long ExpiresAtMin = 946_684_800L * 1_000_000_000;

    private static readonly (V2Event? Event, V2Error? Error) Nothing = (null, null);

    private readonly ImmutableArray<V2Notice>.Builder _notices = ImmutableArray.CreateBuilder<V2Notice>();
    private V2State _state = state;

    public long HistoryBytesMax { get; set; } = V2History.BytesMax;

    /// <summary>Operation counts, including reads.</summary>
    public V2Counters Counters { get; } = new(state.Counts);

    public V2State State => _state;

    /// <summary>The state for a checkpoint.</summary>
    public V2State Capture() => _state with { Counts = Counters.Capture() };

    /// <summary>Returns and clears the pending watch notifications.</summary>
    public ImmutableArray<V2Notice> DrainNotices() => _notices.DrainToImmutable();

    /// <summary>Applies a request and returns its event or error.</summary>
    public (V2Event? Event, V2Error? Error) Apply(V2Request request)
    {
        switch (request.Method)
        {
            case V2Request.Post:
                return Create(request, isUnique: true);
            case V2Request.Put:
                return Put(request);
            case V2Request.Delete when request.PrevIndex > 0 || request.PrevValue.Length > 0:
                return CompareAndDelete(request);
            case V2Request.Delete:
                return Delete(request);
            case V2Request.QuorumGet:
                var found = _state.Get(request.Path, request.IsRecursive, request.Time);
                Counters.CountGet(request.IsRecursive, found.Error is null);
                return found;
            case V2Request.Sync:
                Expire(request.Time);
                return Nothing;
            default:
                return (null, new V2Error(V2ErrorCode.InvalidForm, "etcdserver: unknown method", _state.Index));
        }
    }

    /// <summary>
    /// Raises the index above those of writes that may have been lost, and clears the history, so that watchers read
    /// again. Does nothing unless the amount is positive.
    /// </summary>
    /// <param name="amount">What is added to the index.</param>
    /// <param name="revision">
    /// The raised v3 revision, and the least new index. Only it shows earlier bumps in a state from a snapshot.
    /// </param>
    public void Bump(long amount, long revision)
    {
        if (amount <= 0)
        {
            return;
        }

        var raised = Math.Min(_state.Index + (ulong)amount, long.MaxValue / 2);
        var index = Math.Max(_state.Index + 1, Math.Max(raised, (ulong)revision));

        // An empty history would refuse no watch. A refresh marks its start, and matches none.
        var node = new V2NodeView(V2Path.Cluster, null, index, 0) { IsDirectory = true };
        var start = new V2Event(V2Action.Update, node, null, index) { IsRefresh = true };
        _state = _state with { Index = index, History = new V2History([start]) };
        _notices.Add(new V2Notice(start, []));
    }

    private (V2Event? Event, V2Error? Error) Put(V2Request request)
    {
        var isComparing = request.PrevIndex > 0 || request.PrevValue.Length > 0;
        return request.PrevExist switch
        {
            false => Create(request, isUnique: false),
            true when !isComparing => Update(request),
            null when !isComparing => Set(request),
            _ => CompareAndSwap(request),
        };
    }

    private (V2Event? Event, V2Error? Error) Create(V2Request request, bool isUnique)
    {
        var path = isUnique
            ? V2Path.Join(request.Path, (_state.Index + 1).ToString("D20", CultureInfo.InvariantCulture))
            : request.Path;
        var (created, error) = Add(request, path, request.Value, V2Action.Create);
        Counters.Count(V2Action.Create, isSuccess: error is null);
        return created is null ? (null, error) : Announce(created, []);
    }

    private (V2Event? Event, V2Error? Error) Set(V2Request request)
    {
        var (before, refusal) = _state.Find(request.Path);
        var isRefresh = request.Refresh == true;
        if (refusal is not null && (isRefresh || refusal.Code != V2ErrorCode.KeyNotFound))
        {
            return Refused(V2Action.Set, refusal);
        }

        var (set, error) = Add(request, request.Path, isRefresh ? before!.Value : request.Value, V2Action.Set);
        Counters.Count(V2Action.Set, isSuccess: error is null);
        if (set is null)
        {
            return (null, error);
        }

        return Announce(set with { PrevNode = before?.View(V2Depth.Node, request.Time), IsRefresh = isRefresh }, []);
    }

    private (V2Event? Event, V2Error? Error) Update(V2Request request)
    {
        if (IsReadOnly(request.Path))
        {
            return Miscounted(V2Action.Update, V2ErrorCode.RootReadOnly, "/");
        }

        var (node, error) = _state.Find(request.Path);
        if (node is null)
        {
            return Refused(V2Action.Update, error!);
        }

        if (node.IsDirectory && request.Value.Length > 0)
        {
            return Miscounted(V2Action.Update, V2ErrorCode.NotFile, request.Path);
        }

        Counters.Count(V2Action.Update, isSuccess: true);
        return Write(V2Action.Update, node, request);
    }

    private (V2Event? Event, V2Error? Error) CompareAndSwap(V2Request request)
    {
        if (IsReadOnly(request.Path))
        {
            return Miscounted(V2Action.CompareAndSwap, V2ErrorCode.RootReadOnly, "/");
        }

        var (node, error) = _state.Find(request.Path);
        if (node is null)
        {
            return Refused(V2Action.CompareAndSwap, error!);
        }

        if (node.IsDirectory)
        {
            return Refused(V2Action.CompareAndSwap, new V2Error(V2ErrorCode.NotFile, request.Path, _state.Index));
        }

        if (MismatchOf(node, request) is { } cause)
        {
            return Refused(V2Action.CompareAndSwap, new V2Error(V2ErrorCode.TestFailed, cause, _state.Index));
        }

        // The statistics follow etcd, where a change of a user or role is a plain update.
        var isOfAuth = request.Path.StartsWith(V2Path.Auth + "/", StringComparison.Ordinal);
        Counters.Count(isOfAuth ? V2Action.Update : V2Action.CompareAndSwap, isSuccess: true);
        return Write(V2Action.CompareAndSwap, node, request);
    }

    private (V2Event? Event, V2Error? Error) Delete(V2Request request)
    {
        if (IsReadOnly(request.Path))
        {
            return Miscounted(V2Action.Delete, V2ErrorCode.RootReadOnly, "/");
        }

        var (node, error) = _state.Find(request.Path);
        if (node is null)
        {
            return Refused(V2Action.Delete, error!);
        }

        if (node.IsDirectory && !request.IsDirectory && !request.IsRecursive)
        {
            return Refused(V2Action.Delete, new V2Error(V2ErrorCode.NotFile, request.Path, _state.Index));
        }

        if (node.Children is { Count: > 0 } && !request.IsRecursive)
        {
            return Refused(V2Action.Delete, new V2Error(V2ErrorCode.DirectoryNotEmpty, request.Path, _state.Index));
        }

        Counters.Count(V2Action.Delete, isSuccess: true);
        return Remove(V2Action.Delete, node, request.Time);
    }

    private (V2Event? Event, V2Error? Error) CompareAndDelete(V2Request request)
    {
        var (node, error) = _state.Find(request.Path);
        if (node is null)
        {
            return Refused(V2Action.CompareAndDelete, error!);
        }

        if (node.IsDirectory)
        {
            return Miscounted(V2Action.CompareAndDelete, V2ErrorCode.NotFile, request.Path);
        }

        if (MismatchOf(node, request) is { } cause)
        {
            return Miscounted(V2Action.CompareAndDelete, V2ErrorCode.TestFailed, cause);
        }

        Counters.Count(V2Action.CompareAndDelete, isSuccess: true);
        return Remove(V2Action.CompareAndDelete, node, request.Time);
    }

    private void Expire(long until)
    {
        while (!_state.Expiries.IsEmpty && _state.Expiries[0].At <= until)
        {
            var (node, _) = _state.Find(_state.Expiries[0].Path);
            Invariant.Check(node is not null, $"{_state.Expiries[0].Path} has an expiry entry but does not exist");
            Counters.Count(V2Action.Expire, isSuccess: true);
            Remove(V2Action.Expire, node, until);
        }
    }

    private static string? MismatchOf(V2Node node, V2Request request)
    {
        var isIndexRight = request.PrevIndex == 0 || request.PrevIndex == node.ModifiedIndex;
        var isValueRight = request.PrevValue.Length == 0 || request.PrevValue == node.Value;
        return (isIndexRight, isValueRight) switch
        {
            (true, true) => null,
            (false, true) => $"[{request.PrevIndex} != {node.ModifiedIndex}]",
            (true, false) => $"[{request.PrevValue} != {node.Value}]",
            _ => $"[{request.PrevValue} != {node.Value}] [{request.PrevIndex} != {node.ModifiedIndex}]",
        };
    }

    private static bool IsReadOnly(string path) => path is "/" or V2Path.Cluster or V2Path.Keys;

    private (V2Event? Event, V2Error? Error) Refused(V2Action action, V2Error error)
    {
        Counters.Count(action, isSuccess: false);
        return (null, error);
    }

    // etcd counts these errors as successes, and /v2/stats must match etcd's.
    private (V2Event? Event, V2Error? Error) Miscounted(V2Action action, V2ErrorCode code, string cause)
    {
        Counters.Count(action, isSuccess: true);
        return (null, new V2Error(code, cause, _state.Index));
    }
}
