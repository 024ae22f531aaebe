using ActorEtcd.Host.Client.Grpc;
using ActorEtcd.Host.Client.GrpcClient;
using ActorEtcd.Host.Protos.Etcdserverpb;
using Google.Protobuf;

namespace ActorEtcd.Host.Member.Arbiter;

/// <summary>Records as keys of another etcd. Each call is one transaction.</summary>
/// <param name="clusterId">That of the pair.</param>
/// <param name="isOwn">Whether a member of the pair has sent the list.</param>
internal sealed class EtcdRecords(
    ArbiterSettings settings, TimeSpan timeout, ulong clusterId, Func<MemberListResponse, bool> isOwn) : IRecordStore
{
    /// <summary>An attempt that takes this fraction of the timeout is joined by one at the next endpoint.</summary>
    private const int HedgeDivisor = 10;

    private readonly ArbiterEndpoint[] _endpoints =
        [.. settings.Endpoints.Select(endpoint => new ArbiterEndpoint(endpoint, settings, timeout))];

    private volatile int _preferred;

    // The put never runs and makes no revision, but etcd checks the permission and the quota for both branches.
    public string? Read(string name) => Run(new() { Success = { Get(name) }, Failure = { Put(name, "unused") } });

    public string? Swap(string name, string? expected, string replacement)
    {
        var key = KeyOf(name);
        Compare isExpected = expected is null
            ? new() { Key = key, Target = Compare.Types.CompareTarget.Create, CreateRevision = 0 }
            : new() { Key = key, Target = Compare.Types.CompareTarget.Value, Value = Utf8(expected) };
        var request = new TxnRequest
        {
            Compare = { isExpected },
            Success = { Put(name, replacement), Get(name) },
            Failure = { Get(name) },
        };
        return Run(request, mayRepeat: expected is not null);
    }

    public void Delete(string name) =>
        Run(new() { Success = { new RequestOp { RequestDeleteRange = new() { Key = KeyOf(name) } }, Get(name) } });

    public void Dispose() => Array.ForEach(_endpoints, static endpoint => endpoint.Dispose());

    private static Task<Outcome> OnOwnThread(Func<Outcome> work) =>
        Task.Factory.StartNew(work, CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);

    private static ByteString Utf8(string text) => ByteString.CopyFromUtf8(text);

    private ByteString KeyOf(string name) => Utf8(settings.Prefix + name);

    private RequestOp Get(string name) => new() { RequestRange = new() { Key = KeyOf(name) } };

    private RequestOp Put(string name, string text) =>
        new() { RequestPut = new() { Key = KeyOf(name), Value = Utf8(text) } };

    // The first endpoint is tried again at the end, because its idle connection may have broken unnoticed.
    private string? Run(TxnRequest request, bool mayRepeat = true)
    {
        var (first, begun, running) = (_preferred, 0, new List<Task<Outcome>>());
        var failures = new string?[_endpoints.Length];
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
                if (outcome.Failure is null)
                {
                    _preferred = outcome.Endpoint;
                    return outcome.Text;
                }

                failures[outcome.Endpoint] = $"{_endpoints[outcome.Endpoint].Url}: {outcome.Failure}";
                attempts = outcome.IsRefusal ? Math.Min(attempts, _endpoints.Length) : attempts;
            }
        }

        throw new IOException(string.Join("; ", failures.OfType<string>()));
    }

    private Outcome Attempt(int index, TxnRequest request)
    {
        try
        {
            // The id alone proves nothing: all clusters that began with the default peer URL share it.
            var response = _endpoints[index].Call(EtcdMethods.Txn, request);
            var isPair = response.Header?.ClusterId == clusterId
                && isOwn(_endpoints[index].Call(EtcdMethods.MemberList, new MemberListRequest()));
            return isPair
                ? new(index, Failure: $"it {ArbiterSettings.InOwnCluster}", IsRefusal: true)
                : new(index, response.Responses[^1].ResponseRange.Kvs.SingleOrDefault()?.Value.ToStringUtf8());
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

    private sealed record Outcome(int Endpoint, string? Text = null, string? Failure = null, bool IsRefusal = false);
}
