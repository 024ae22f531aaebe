using ActorEtcd.Client;
using Xunit;

namespace ActorEtcd.Specs.Actors.Client;

public sealed class FairQueueSpec
{
    [Fact]
    public async Task Client_with_a_backlog_delays_another_by_one_turn_and_its_backlog_leaves_with_it()
    {
        using SemaphoreSlim slots = new(1), heavyTurns = new(1), lightTurns = new(1);
        using var leaving = new CancellationTokenSource();
        var gate = new TaskCompletionSource<int>(TaskCreationOptions.RunContinuationsAsynchronously);
        var started = 0;
        Task[] backlog = [.. Enumerable.Range(0, 100).Select(_ => slots.RunInTurnAsync(new Caller(heavyTurns, leaving.Token), HeavyAsync).AsTask())];
        var light = slots.RunInTurnAsync(new Caller(lightTurns, default), async () =>
        {
            await leaving.CancelAsync();
            return Volatile.Read(ref started);
        });

        gate.SetResult(0);

        Assert.Equal(1, await light);
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => Task.WhenAll(backlog));
        Assert.Equal(1, backlog.Count(static call => call.IsCompletedSuccessfully));

        async ValueTask<int> HeavyAsync()
        {
            Interlocked.Increment(ref started);
            return await gate.Task;
        }
    }

    private sealed record Caller(SemaphoreSlim? Turns, CancellationToken CancellationToken) : IRemoteCaller;
}
