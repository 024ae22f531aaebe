using ActorEtcd.Host.Client.Grpc;
using ActorEtcd.Host.Client.GrpcClient;

namespace ActorEtcd.Host.Client.EtcdClient;

/// <summary>
/// Whether a failed call is sent again, at the next endpoint. The library, the commands and the proxies all ask here.
/// Invariant: a write that may have been applied is never repeated.
/// </summary>
internal static class RetryRule
{
    /// <summary>For a client that waits out any failure until its deadline.</summary>
    /// <param name="isIdempotent">Whether applying the call twice is harmless, as with a read.</param>
    public static bool MayRepeat(GrpcCallException failure, bool isIdempotent)
        => failure.IsUnprocessed
            || CallOutcomes.IsRefusedForNow(failure.Detail)
            || (isIdempotent && CallOutcomes.IsInterrupted(failure.Code, failure.Detail));

    /// <summary>
    /// For a command or a proxy, whose own caller should learn of a refusal once every endpoint has given it. An
    /// overloaded cluster gets no further attempt from them, and a standby has already waited for its source.
    /// </summary>
    /// <param name="hasUntriedEndpoint">Whether the call has had fewer attempts than there are endpoints.</param>
    public static bool ShouldRepeat(GrpcCallException failure, bool isIdempotent, bool hasUntriedEndpoint)
    {
        var isOutage = failure.IsUnprocessed
            || (isIdempotent && failure.Code == StatusCode.Unavailable && failure.Detail != CallOutcomes.StandbyStale);
        var isFinal = failure.Code == StatusCode.ResourceExhausted || CallOutcomes.IsOfContext(failure.Code);
        return MayRepeat(failure, isIdempotent) && !isFinal && (isOutage || hasUntriedEndpoint);
    }
}
