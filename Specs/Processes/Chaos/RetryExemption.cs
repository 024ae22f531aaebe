using ActorEtcd.Host.Client.Grpc;
using ActorEtcd.Host.Client.GrpcClient;
using ActorEtcd.Specs.Host.Support;
using Xunit;

namespace ActorEtcd.Specs.Processes.Chaos;

/// <summary>Errors that a stalled machine causes in a healed cluster. They are retried up to a ceiling.</summary>
internal sealed class RetryExemption(string name, int ceiling, Func<GrpcCallException, bool> covers)
{
    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(1);

    private int _count;

    public static RetryExemption Timeouts(int requests) => new("timeouts in a burst", 5 * requests, IsTimeout);

    /// <summary>A cluster without a stable leader is not healthy, so the whole burst is sent again.</summary>
    public static RetryExemption LostLeaders() => new(
        "bursts that lose the leader",
        5,
        static error => error.Detail.Contains("no leader", StringComparison.Ordinal)
            || error.Detail.Contains("leader changed", StringComparison.Ordinal));

    public static Task<TResponse> ProbeAsync<TRequest, TResponse>(
        EtcdChannel channel, GrpcMethod<TRequest, TResponse> method, TRequest request)
        => new RetryExemption("unavailable probes", 60, static e => e.Code == StatusCode.Unavailable || IsTimeout(e))
            .RunAsync(() => channel.UnaryAsync(method, request));

    public async Task<T> RunAsync<T>(Func<Task<T>> call)
    {
        while (true)
        {
            try
            {
                return await call();
            }
            catch (GrpcCallException error) when (covers(error))
            {
                Assert.True(Interlocked.Increment(ref _count) <= ceiling, $"over {ceiling} {name}: {error.Message}");
                await Task.Delay(Pause);
            }
        }
    }

    private static bool IsTimeout(GrpcCallException error)
        => error.Code == StatusCode.DeadlineExceeded || error.Detail.Contains("timed out", StringComparison.Ordinal);
}
