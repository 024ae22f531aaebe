using ActorEtcd.Client;
using ActorEtcd.Requests;
using Xunit;

namespace ActorEtcd.Specs.Actors.Client;

public sealed class LargeReadsSpec
{
    private const long MiB = 1 << 20;

    [Theory]
    [InlineData(192, 63, 200_000, 1)]
    [InlineData(192, 63, 20_000, 4)]
    [InlineData(2048, 63, 200_000, 4)]
    [InlineData(65_536, 7, 200_000, 7)]
    [InlineData(65_536, 1, 10_000, 1)]
    [InlineData(0, 3, 200_000, 3)]
    public async Task Reads_run_at_once_as_far_as_heap_and_cores_allow(int heapMiB, int readsMax, int keys, int running)
    {
        var reads = new LargeReads(heapMiB * MiB, readsMax);
        var gate = new TaskCompletionSource<int>(TaskCreationOptions.RunContinuationsAsynchronously);
        Task ReadAsync() => reads.RunAsync(Tenant.Anonymous, null, keys, () => new ValueTask<int>(gate.Task)).AsTask();
        Task[] calls = [.. Enumerable.Range(0, 40).Select(_ => ReadAsync())];

        Assert.Equal(running, reads.Running);
        gate.SetResult(0);
        await Task.WhenAll(calls);
        Assert.Equal(0, reads.Running);
    }

    [Theory]
    [InlineData(64, 192, 12)]
    [InlineData(64, 4096, 64)]
    [InlineData(2, 16, 2)]
    [InlineData(1, 4096, 1)]
    public void Cores_count_only_as_far_as_the_heap_can_use_them(int processors, int heapMiB, int cores) =>
        Assert.Equal(cores, Parallelism.CoresOf(processors, heapMiB * MiB));
}
