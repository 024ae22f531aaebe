using System.Diagnostics;
using ActorEtcd.Host.Client.Grpc;
using ActorEtcd.Host.Client.GrpcClient;

namespace ActorEtcd.Specs.Host.Support;

/// <summary>
/// Retries for specs that do not test failures: a machine stall of a few seconds can cause leader loss and transient errors.
/// </summary>
internal static class RetryingCalls
{
    private static readonly TimeSpan Within = TimeSpan.FromSeconds(90);
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(20);

    /// <summary>Retries an idempotent call.</summary>
    public static async Task<TResponse> UntilDoneAsync<TRequest, TResponse>(
        this EtcdChannel channel,
        GrpcMethod<TRequest, TResponse> method,
        TRequest request,
        IReadOnlyList<KeyValuePair<string, string>>? metadata = null)
    {
        long start = Stopwatch.GetTimestamp();
        while (true)
        {
            try
            {
                return await channel.UnaryAsync(method, request, metadata: metadata);
            }
            catch (GrpcCallException refusal) when (IsOfTheMoment(refusal) && channel.IsOpen && Stopwatch.GetElapsedTime(start) < Within)
            {
                await Task.Delay(Pause);
            }
        }
    }

    /// <summary>Retries a call that fails if already applied. That error counts as success on a retry.</summary>
    public static async Task OnceAsync<TRequest, TResponse>(
        this EtcdChannel channel, GrpcMethod<TRequest, TResponse> method, TRequest request, string refusalOfTheSecond)
    {
        long start = Stopwatch.GetTimestamp();
        bool maybe = false;
        while (true)
        {
            try
            {
                await channel.UnaryAsync(method, request);
                return;
            }
            catch (GrpcCallException refusal) when (maybe && refusal.Detail == refusalOfTheSecond)
            {
                return;
            }
            catch (GrpcCallException refusal) when (IsOfTheMoment(refusal) && channel.IsOpen && Stopwatch.GetElapsedTime(start) < Within)
            {
                maybe = true;
                await Task.Delay(Pause);
            }
        }
    }

    /// <summary>Whether the error is transient: no leader, a leader change or a timeout.</summary>
    private static bool IsOfTheMoment(GrpcCallException refusal) => refusal.Code == StatusCode.Unavailable;
}
