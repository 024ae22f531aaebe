using System.Runtime.CompilerServices;
using ActorEtcd.Client;
using ActorEtcd.Host.Api.Workers;
using ActorEtcd.Specs.Host.Member.Api;
using ActorEtcd.Specs.Host.Member.Embedding;
using ActorEtcd.Specs.Host.Member.Hosting;
using ActorEtcd.Specs.Support;
using Medallion.Threading;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Time.Testing;
using Xunit;

namespace ActorEtcd.Specs.Host.DistributedLock;

/// <summary>What the library DistributedLock expects of a provider, on each back end.</summary>
public abstract class LockProviderContract(ContractStore store)
{
    private static readonly TimeSpan Hour = TimeSpan.FromHours(1);

    private readonly string _prefix = $"{Guid.NewGuid():N}";
    private readonly FakeTimeProvider _time = new();

    private Etcd Etcd => store.Instance.Etcd;

    [Fact]
    public void Synchronous_calls_exclude_each_other_until_disposal()
    {
        var orders = LockOf("orders");
        var first = orders.Acquire();

        Assert.Equal("orders", orders.Name);
        Assert.Null(orders.TryAcquire());
        Assert.Throws<TimeoutException>(() => orders.Acquire(TimeSpan.Zero));
        first.Dispose();
        using var second = orders.Acquire(TimeSpan.Zero);
        first.Dispose();
        Assert.Null(orders.TryAcquire());
    }

    [Fact]
    public async Task Different_names_never_block_each_other()
    {
        var huge = new string('x', 2_000_000);
        string[] names =
            ["orders/1", "orders", "Orders", "orders%2F1", "/", "", "\ud800", "\ud801", huge + "a", huge + "A"];
        List<IDistributedSynchronizationHandle> handles = [];
        foreach (var name in names)
        {
            handles.Add(await LockOf(name).AcquireAsync(TimeSpan.Zero));
            Assert.Null(await LockOf(name).TryAcquireAsync());
        }

        Assert.NotNull(await Etcd.LeaderAsync($"{_prefix}/orders%2F1"));
        handles.ForEach(static handle => handle.Dispose());
    }

    [Fact]
    public async Task Timeout_ends_the_wait_and_leaves_the_queue()
    {
        await using var holder = await LockOf().AcquireAsync();
        var (trying, acquiring) = (LockOf().TryAcquireAsync(Hour).AsTask(), LockOf().AcquireAsync(Hour).AsTask());
        await QueueAsync(3);

        _time.Advance(Hour);

        Assert.Null(await trying.WaitAsync(Application.WaitTimeout));
        var timeout = await Assert.ThrowsAsync<TimeoutException>(() => acquiring.WaitAsync(Application.WaitTimeout));
        Assert.Contains("not acquired", timeout.Message, StringComparison.Ordinal);
        await QueueAsync(1);
    }

    [Fact]
    public async Task Waiter_gets_the_released_lock_and_keeps_it_past_its_timeout()
    {
        var first = (EtcdDistributedLockHandle)await LockOf().AcquireAsync();
        var waiting = LockOf().AcquireAsync(Hour).AsTask();
        await QueueAsync(2);

        await first.DisposeAsync();
        await using var second = (EtcdDistributedLockHandle)await waiting.WaitAsync(Application.WaitTimeout);
        _time.Advance(2 * Hour);

        Assert.True(second.FencingRevision > first.FencingRevision);
        Assert.Null(await LockOf().TryAcquireAsync());
    }

    [Fact]
    public async Task Cancellation_throws_and_leaves_the_queue()
    {
        await using var holder = await LockOf().AcquireAsync();
        using var cancel = new CancellationTokenSource();
        var waiting = LockOf().TryAcquireAsync(Hour, cancel.Token).AsTask();
        await QueueAsync(2);

        await cancel.CancelAsync();

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => waiting.WaitAsync(Application.WaitTimeout));
        Assert.True(LockOf("free").AcquireAsync(null, cancel.Token).AsTask().IsCanceled);
        Assert.ThrowsAny<OperationCanceledException>(() => LockOf("free").TryAcquire(default, cancel.Token));
        await QueueAsync(1);
    }

    [Theory]
    [InlineData(-2)]
    [InlineData(int.MaxValue)]
    public void Invalid_timeout_throws_at_the_call(int seconds)
    {
        var timeout = TimeSpan.FromSeconds(seconds);
        Action[] calls =
        [
            () => LockOf().Acquire(timeout), () => LockOf().AcquireAsync(timeout).AsTask(),
            () => LockOf().TryAcquire(timeout), () => LockOf().TryAcquireAsync(timeout).AsTask(),
        ];
        Assert.All(calls, static call => Assert.Throws<ArgumentOutOfRangeException>(call));
    }

    [Fact]
    public async Task Lost_token_reports_a_loss_but_not_a_disposal()
    {
        var released = await LockOf().AcquireAsync();
        var ofReleased = released.HandleLostToken;
        await released.DisposeAsync();
        await using var lost = (EtcdDistributedLockHandle)await LockOf().AcquireAsync();
        var ofLost = lost.HandleLostToken;

        await Etcd.DeleteAsync(lost.Key);

        await TestHosts.UntilAsync("the loss", () => ofLost.IsCancellationRequested);
        Assert.True(lost.HandleLostToken.IsCancellationRequested);
        Assert.False(ofReleased.IsCancellationRequested);
        Assert.Throws<ObjectDisposedException>(() => released.HandleLostToken);
    }

    [Fact]
    public async Task Abandoned_handle_is_released_and_its_token_cancelled()
    {
        var token = Abandon();

        await Poll.UntilAsync("the release", Application.WaitTimeout, async () =>
        {
            GC.Collect();
            await using var next = await LockOf().TryAcquireAsync();
            return next is not null;
        });

        Assert.True(token.IsCancellationRequested);
    }

    [Fact]
    public async Task Outage_before_or_during_the_wait_throws()
    {
        await using var holder = await LockOf().AcquireAsync();
        var etcd = new Interruptible(Etcd);
        var during = LockOf(etcd: etcd).TryAcquireAsync(Hour).AsTask();
        await QueueAsync(2);

        etcd.IsDown = true;
        var before = LockOf(etcd: etcd).TryAcquireAsync().AsTask();
        _time.Advance(Hour);

        await Assert.ThrowsAsync<EtcdException>(() => before.WaitAsync(Application.WaitTimeout));
        await Assert.ThrowsAsync<EtcdException>(() => during.WaitAsync(Application.WaitTimeout));
    }

    [MethodImpl(MethodImplOptions.NoInlining)]
    private CancellationToken Abandon() => LockOf().Acquire().HandleLostToken;

    private Task QueueAsync(int length) => Poll.UntilAsync(
        $"{length} keys", Application.WaitTimeout, async () => (await Etcd.GetPrefixAsync(_prefix)).Length == length);

    private IDistributedLock LockOf(string name = "job", IEtcd? etcd = null) => new ServiceCollection()
        .AddSingleton(etcd ?? Etcd).AddSingleton(new HostContext { Time = _time })
        .AddEtcdDistributedLocks(locks => (locks.Prefix, locks.TimeToLive) = (_prefix, Hour))
        .BuildServiceProvider().GetRequiredService<IDistributedLockProvider>().CreateLock(name);

    /// <summary>While it is down, reads fail, and attempts hang as they do before a node's first quorum.</summary>
    private sealed class Interruptible(IEtcd inner) : DelegatingEtcd(inner)
    {
        public bool IsDown { get; set; }

        public override Task<EtcdEntry?> LeaderAsync(Bytes name, CancellationToken cancellationToken = default)
            => IsDown ? throw new EtcdException(EtcdError.Timeout) : base.LeaderAsync(name, cancellationToken);

        public override async Task<IEtcdHeldKey?> TryLockAsync(
            Bytes name, TimeSpan? timeToLive = null, CancellationToken cancellationToken = default)
        {
            await Task.Delay(IsDown ? Timeout.Infinite : 0, cancellationToken);
            return await base.TryLockAsync(name, timeToLive, cancellationToken);
        }
    }
}

public sealed class LockProviderOfEmbeddedNodeSpec(ContractStore.Embedded store)
    : LockProviderContract(store), IClassFixture<ContractStore.Embedded>;
