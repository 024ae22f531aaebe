using ActorEtcd.Client;
using ActorEtcd.Messages;
using ActorEtcd.Requests;
using Xunit;

namespace ActorEtcd.Specs.Actors.Client;

public sealed class FairQueueSpec
{
    [Fact]
    public async Task Client_with_a_backlog_delays_another_by_one_turn_and_its_backlog_leaves_with_it()
    {
        var (slots, user) = (new UserShares("jobs", 1), Tenant.Anonymous);
        using SemaphoreSlim heavyTurns = new(1), lightTurns = new(1);
        using var leaving = new CancellationTokenSource();
        var gate = new TaskCompletionSource<int>(TaskCreationOptions.RunContinuationsAsynchronously);
        var started = 0;
        Task[] backlog = [.. Enumerable.Range(0, 100).Select(_ => slots.RunInTurnAsync(user, new Caller(heavyTurns, leaving.Token), HeavyAsync).AsTask())];
        var light = slots.RunInTurnAsync(user, new Caller(lightTurns, default), async () =>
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

    [Fact]
    public async Task User_with_a_backlog_delays_another_by_one_turn_and_is_reported()
    {
        List<ShareExceeded> reports = [];
        var (slots, running, done) = (new UserShares("jobs", 1), new UserShares.Turn(new("a")), 0);
        slots.Enter(running);
        Task[] backlog = [.. Enumerable.Range(0, 100).Select(_ => RunAsync("a", Timeout.InfiniteTimeSpan))];
        var light = RunAsync("b", Timeout.InfiniteTimeSpan);
        Assert.Equal(new ShareExceeded("a", "jobs", 101, 1), Assert.Single(reports));
        var late = await Assert.ThrowsAsync<EtcdException>(() => RunAsync("c", TimeSpan.Zero));
        Assert.Equal(EtcdError.Timeout, late.Error);

        slots.Leave(running);
        ((TaskCompletionSource)slots.Next()!.Waiter!).SetResult();

        Assert.Equal(1, await light);
        await Task.WhenAll(backlog);
        Assert.Equal((0L, 0L), slots.HeldBy(running.User));

        Task<int> RunAsync(string user, TimeSpan timeout)
            => slots.RunAsync<int>(new(user, Report: reports.Add), timeout, () => new(done++), default).AsTask();
    }

    [Fact]
    public void Cap_that_any_number_of_users_have_filled_has_room_for_root()
    {
        var used = 0;
        Assert.Equal([1600, 350, 175], [Fill(false), Fill(false), Fill(false)]);
        Assert.Equal(175, Enumerable.Range(0, 1000).Sum(_ => Fill(false)));
        Assert.Equal(50, Fill(isRoot: true));

        int Fill(bool isRoot)
        {
            var before = used;
            while (new Tenant("", isRoot).HasRoom(used - before, used, limit: 1600, reserve: 800))
            {
                used++;
            }

            return used - before;
        }
    }

    private sealed record Caller(SemaphoreSlim? Turns, CancellationToken CancellationToken) : IRemoteCaller;
}
