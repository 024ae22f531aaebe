using ActorEtcd.Auth;
using ActorEtcd.Client;
using ActorEtcd.Concurrency;
using ActorEtcd.Host.Member.Api;
using ActorEtcd.Host.Server.Api.Services;
using ActorEtcd.Members;
using ActorEtcd.Messages;
using ActorEtcd.Specs.Host.Actors.Client;
using ActorEtcd.Specs.Support;
using Xunit;

namespace ActorEtcd.Specs.Host.Server.Api.Services;

/// <summary>Lock calls on a whole node, and what is left of those that give up.</summary>
public sealed class QueueWaitersSpec : NodeSpecBase
{
    private static readonly CancellationToken Gone = new(canceled: true);

    private EtcdNode _node = null!;
    private QueueWaiters _waiters = null!;
    private bool _isRepeated;

    [Fact]
    public async Task Waiter_is_granted_the_lock_only_after_the_holder_and_keeps_its_key()
    {
        var (holder, lease) = await HeldAsync();
        var waiting = await WaitingAsync(lease, CancellationToken.None);
        Assert.False(waiting.IsCompleted);

        await holder.ResignAsync(CancellationToken.None);

        Assert.NotNull(await waiting.WaitAsync(WaitTimeout));
        Assert.Single(await ContentAsync(_node));
    }

    [Fact]
    public async Task Key_that_two_calls_share_goes_only_when_both_have_given_up()
    {
        var (_, lease) = await HeldAsync();
        using CancellationTokenSource first = new(), second = new();
        var calls = new[] { await WaitingAsync(lease, first.Token), await WaitingAsync(lease, second.Token) };

        await second.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => calls[1]);
        Assert.Equal(2, (await ContentAsync(_node)).Length);

        await first.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => calls[0]);
        Assert.Single(await ContentAsync(_node));
    }

    [Fact]
    public async Task Repeated_call_that_gives_up_leaves_the_key_by_which_the_lock_was_granted()
    {
        var (holder, _) = await HeldAsync();

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => AcquireAsync(holder.Lease.Value, Gone));

        Assert.Single(await ContentAsync(_node));
    }

    [Fact]
    public async Task Call_whose_caller_has_left_when_it_is_first_releases_the_lock_of_its_own_lease()
    {
        var (holder, _) = await HeldAsync();
        await holder.ResignAsync(CancellationToken.None);

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => AcquireAsync(lease: 0, Gone));

        Assert.Empty(await ContentAsync(_node));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task First_call_that_gives_up_leaves_no_key_with_or_without_a_lease_of_its_client(bool hasOne)
    {
        var (holder, lease) = await HeldAsync();
        await holder.ResignAsync(CancellationToken.None);

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => AcquireAsync(hasOne ? lease : 0, Gone));

        Assert.Empty(await ContentAsync(_node));
    }

    [Theory]
    [InlineData(true, 2)]
    [InlineData(false, 1)]
    public async Task Call_that_is_sent_elsewhere_keeps_its_place_only_with_a_lease_of_its_client(bool hasOne, int keys)
    {
        var (_, lease) = await HeldAsync();
        using var sentAway = new CancellationTokenSource();
        var call = await WaitingAsync(hasOne ? lease : 0, sentAway.Token);

        _isRepeated = true;
        await sentAway.CancelAsync();

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => call);
        Assert.Equal(keys, (await ContentAsync(_node)).Length);
    }

    [Fact]
    public async Task Call_is_granted_the_lock_beside_older_data_and_a_repetition_that_gives_up_leaves_its_key()
    {
        var (holder, lease) = await HeldAsync();
        await _node.PutAsync(PutOf("job/last", "data"));
        await holder.ResignAsync(CancellationToken.None);

        var next = await AcquireAsync(lease, CancellationToken.None).WaitAsync(WaitTimeout);
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => AcquireAsync(lease, Gone));

        Assert.NotNull(await next!.ConfirmAsync(CancellationToken.None));
    }

    /// <returns>The holder of the lock, and another lease.</returns>
    private async Task<(Claim Holder, long Lease)> HeldAsync()
    {
        _node = await StartAsync();
        _waiters = new QueueWaiters(_node);
        var other = await new NodeStore(_node, Credentials.Internal).GrantAsync(600, CancellationToken.None);
        return ((await AcquireAsync(lease: 0, CancellationToken.None))!, other.Id.Value);
    }

    private async Task<Claim?> AcquireAsync(long lease, CancellationToken caller)
        => (await _waiters.AcquireAsync(Credentials.Internal, "job", lease, null, () => _isRepeated, caller)).Held;

    /// <returns>The call, once it has joined.</returns>
    private async Task<Task<Claim?>> WaitingAsync(long lease, CancellationToken caller)
    {
        long before = (await _node.RangeAsync(All)).Revision;
        var call = AcquireAsync(lease, caller);
        await Poll.UntilAsync("the join", WaitTimeout, async () => (await _node.RangeAsync(All)).Revision > before);
        return call;
    }
}
