using System.Runtime.InteropServices;
using ActorEtcd.Client;
using Akka.Actor;

namespace ActorEtcd.Specs.Benchmarks;

/// <summary>
/// The embedded member of <c>Specs/Overload</c>. After a SIGHUP, its application watches, reads and writes until it is
/// killed. Any failure other than a refusal by the store ends the process.
/// </summary>
internal static class EmbeddedApplication
{
    private const int PageKeys = 500, ValueBytes = 100_000;

    private static readonly TimeSpan SlowEvent = TimeSpan.FromSeconds(1), RetryDelay = TimeSpan.FromMilliseconds(50);

    public static async Task RunAsync(string hocon, int watchers, int callers)
    {
        var begun = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        using var hangUp = PosixSignalRegistration.Create(PosixSignal.SIGHUP, signal =>
        {
            signal.Cancel = true;
            begun.TrySetResult();
        });
        using var system = ActorSystem.Create("application", hocon);
        var etcd = Etcd.Get(system);
        await begun.Task;

        // One value for all, because the application's own objects are not the node's to bound.
        var value = new byte[ValueBytes];
        await await Task.WhenAny([
            FailWithNodeAsync(etcd),
            .. Enumerable.Range(0, watchers).Select(number => RepeatAsync(() => WatchAsync(etcd, number % 2 == 1))),
            .. Enumerable.Range(0, callers).Select(number => RepeatAsync(() => CallAsync(etcd, number, value))),
        ]);
    }

    private static async Task FailWithNodeAsync(Etcd etcd)
        => throw new InvalidOperationException(await etcd.WaitForNodeFailureAsync());

    private static async Task WatchAsync(Etcd etcd, bool isSlow)
    {
        await foreach (var _ in etcd.WatchAsync(EtcdRange.All, new EtcdWatchOptions { WithPrevious = true }))
        {
            await Task.Delay(isSlow ? SlowEvent : TimeSpan.Zero);
        }
    }

    private static async Task CallAsync(Etcd etcd, int number, byte[] value)
    {
        await etcd.RangeAsync(EtcdRange.Prefix("key/"), PageKeys);
        await etcd.PutAsync($"application/{number}", value);
    }

    private static async Task RepeatAsync(Func<Task> work)
    {
        await Task.Yield();
        while (true)
        {
            try
            {
                await work();
            }
            catch (EtcdException)
            {
                await Task.Delay(RetryDelay);
            }
        }
    }
}
