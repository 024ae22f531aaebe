using System.Globalization;
using ActorEtcd.Host.Client.Grpc;
using ActorEtcd.Host.Client.GrpcClient;
using ActorEtcd.Host.Protos.Etcdserverpb;
using Google.Protobuf;

namespace ActorEtcd.Host.Member.Arbiter;

/// <summary>
/// Records as keys of another etcd. Each call is one transaction. A second key names the record's origin, the cluster
/// that first stored it. In any other cluster the record is a copy, whose claim would not exclude the original's.
/// </summary>
/// <param name="clusterId">That of the pair.</param>
/// <param name="isOwn">Whether a member of the pair has sent the list.</param>
internal sealed class EtcdRecords(
    ArbiterSettings settings, TimeSpan timeout, ulong clusterId, Func<MemberListResponse, bool> isOwn) : IRecordStore
{
    /// <summary>An attempt that takes this fraction of the timeout is joined by one at the next endpoint.</summary>
    private const int HedgeDivisor = 10;

    private const string OriginSuffix = ".origin";
    private const string HasCopy = "its record is a copy from another cluster; list the members of one cluster only";

    private readonly ArbiterEndpoint[] _endpoints =
        [.. settings.Endpoints.Select(endpoint => new ArbiterEndpoint(endpoint, settings, timeout))];

    private volatile int _preferred;

    /// <summary>That of the last result. A member reads before it swaps, so the cluster is known by then.</summary>
    private volatile ResponseHeader? _header;

    private int _restores;

    public int Restores => Volatile.Read(ref _restores);

    // The put never runs and makes no revision, but etcd checks the permission and the quota for both branches.
    public string? Read(string name) => Run(new() { Success = { Get(name) }, Failure = { Put(name, "unused") } });

    public string? Swap(string name, string? expected, string replacement)
    {
        Compare isExpected = expected is null
            ? IsMissing(name)
            : new() { Key = KeyOf(name), Target = Compare.Types.CompareTarget.Value, Value = Utf8(expected) };
        var request = new TxnRequest
        {
            Compare = { isExpected },
            Success = { SetOriginOnce(name), Put(name, replacement), Get(name) },
            Failure = { Get(name) },
        };
        return Run(request, mayRepeat: expected is not null);
    }

    public void Delete(string name) =>
        Run(new() { Success = { Remove(name), Remove(name + OriginSuffix), Get(name) } });

    public void Dispose() => Array.ForEach(_endpoints, static endpoint => endpoint.Dispose());

    private static Task<Outcome> OnOwnThread(Func<Outcome> work) =>
        Task.Factory.StartNew(work, CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);

    private static ByteString Utf8(string text) => ByteString.CopyFromUtf8(text);

    private static string? TextOf(ResponseOp read) => read.ResponseRange.Kvs.SingleOrDefault()?.Value.ToStringUtf8();

    private ByteString KeyOf(string name) => Utf8(settings.Prefix + name);

    private Compare IsMissing(string name) =>
        new() { Key = KeyOf(name), Target = Compare.Types.CompareTarget.Create, CreateRevision = 0 };

    private RequestOp[] Get(string name) => [Range(name + OriginSuffix), Range(name)];

    private RequestOp Range(string name) => new() { RequestRange = new() { Key = KeyOf(name) } };

    private RequestOp Remove(string name) => new() { RequestDeleteRange = new() { Key = KeyOf(name) } };

    // Every swap tries this, because a record of release 0.5.0 has no origin yet.
    private RequestOp[] SetOriginOnce(string name)
    {
        var origin = name + OriginSuffix;
        return _header?.ClusterId.ToString("x", CultureInfo.InvariantCulture) is { } cluster
            ? [new() { RequestTxn = new() { Compare = { IsMissing(origin) }, Success = { Put(origin, cluster) } } }]
            : [];
    }

    private RequestOp Put(string name, string text) =>
        new() { RequestPut = new() { Key = KeyOf(name), Value = Utf8(text) } };

    // The first endpoint is tried again at the end, because its idle connection may have broken unnoticed.
    private string? Run(TxnRequest request, bool mayRepeat = true)
    {
        var (first, begun, running) = (_preferred, 0, new List<Task<Outcome>>());
        var failures = new string?[_endpoints.Length];
        var earlier = _header;
        var copies = new HashSet<int>();
        var attempts = mayRepeat ? _endpoints.Length + 1 : 1;
        while (begun < attempts || running.Count > 0)
        {
            if (begun < attempts)
            {
                var index = (first + begun++) % _endpoints.Length;
                running.Add(OnOwnThread(() => Attempt(index, request)));
            }

            var patience = begun < attempts ? timeout / HedgeDivisor : Timeout.InfiniteTimeSpan;
            if (Task.WaitAny([.. running], patience) is >= 0 and var ended)
            {
                var outcome = running[ended].Result;
                running.RemoveAt(ended);

                // If no endpoint has the original, the record is missing, and a healthy pair replaces it.
                var hasOnlyCopies = outcome.Failure == HasCopy
                    && copies.Add(outcome.Endpoint) && copies.Count == _endpoints.Length;
                if (outcome.Failure is null || hasOnlyCopies)
                {
                    CountRestore(earlier, outcome.Header);
                    (_preferred, _header) = (outcome.Endpoint, outcome.Header);
                    return outcome.Text;
                }

                failures[outcome.Endpoint] = $"{_endpoints[outcome.Endpoint].Url}: {outcome.Failure}";
                attempts = outcome.IsRefusal ? Math.Min(attempts, _endpoints.Length) : attempts;
            }
        }

        throw new IOException(string.Join("; ", failures.OfType<string>()));
    }

    /// <param name="earlier">Received before the call began, because concurrent calls may end in any order.</param>
    private void CountRestore(ResponseHeader? earlier, ResponseHeader? later)
    {
        if (earlier is not null && (later?.ClusterId != earlier.ClusterId || later.Revision < earlier.Revision))
        {
            Interlocked.Increment(ref _restores);
        }
    }

    private Outcome Attempt(int index, TxnRequest request)
    {
        try
        {
            // The id alone proves nothing: all clusters that began with the default peer URL share it.
            var response = _endpoints[index].Call(EtcdMethods.Txn, request);
            var isPair = response.Header?.ClusterId == clusterId
                && isOwn(_endpoints[index].Call(EtcdMethods.MemberList, new MemberListRequest()));
            var cluster = $"{response.Header?.ClusterId:x}";
            var isCopy = TextOf(response.Responses[^2]) is { } origin && origin != cluster;
            return isPair ? new(index, Failure: $"it {ArbiterSettings.InOwnCluster}", IsRefusal: true)
                : isCopy ? new(index, Failure: HasCopy, IsRefusal: true, Header: response.Header)
                : new(index, TextOf(response.Responses[^1]), Header: response.Header);
        }
        catch (GrpcCallException failure)
        {
            var advice = failure.Code == StatusCode.PermissionDenied
                ? $"; grant readwrite on the prefix \"{settings.Prefix}\""
                : "";
            var isRefusal = !CallOutcomes.IsInterrupted(failure.Code, failure.Detail);
            return new(index, Failure: failure.Detail + advice, IsRefusal: isRefusal);
        }
        catch (Exception failure)
        {
            return new(index, Failure: failure.Message);
        }
    }

    private sealed record Outcome(
        int Endpoint,
        string? Text = null,
        string? Failure = null,
        bool IsRefusal = false,
        ResponseHeader? Header = null);
}
