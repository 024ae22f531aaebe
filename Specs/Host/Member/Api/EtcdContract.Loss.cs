using ActorEtcd.Client;
using ActorEtcd.Specs.Host.Member.Embedding;
using ActorEtcd.Specs.Support;
using Akka.Actor;
using Akka.Configuration;
using Akka.Coordination;
using Xunit;

namespace ActorEtcd.Specs.Host.Member.Api;

// Holders in a process whose thread pool is starved.
public abstract partial class EtcdContract
{
    [Fact]
    public async Task Loss_without_the_thread_pool_reaches_every_holder_although_their_callbacks_block()
    {
        var ttl = TimeSpan.FromSeconds(2);
        var settings = new LeaseSettings(
            "starved", "me", new TimeoutSettings(ttl / 4, ttl, Application.WaitTimeout), ConfigurationFactory.Empty);
        var clock = new StarvedClock();
        var release = new TaskCompletionSource();
        var notified = 0;
        Etcd.SessionTime = clock;
        try
        {
            await Poll.UntilAsync("the lease", Application.WaitTimeout, () =>
                new EtcdLease(settings, (ExtendedActorSystem)store.Instance.System).Acquire(_ => Block()));
            await HoldAsync(async () => (await Etcd.LockAsync("lock", ttl)).Lost);
            await HoldAsync(async () => (await Etcd.CampaignAsync("election", "me", ttl)).Lost);
            await HoldAsync(async () => (await Etcd.GrantLeaseAsync(ttl)).Lost);

            clock.Now = clock.TimestampFrequency * 60;

            await Poll.UntilAsync("all callbacks", Application.WaitTimeout, () => Task.FromResult(notified == 4));
        }
        finally
        {
            release.SetResult();
            Etcd.SessionTime = TimeProvider.System;
        }

        // On a slow machine, a lease can expire before the callback is registered.
        Task HoldAsync(Func<Task<CancellationToken>> hold) => Poll.UntilAsync(
            "a holder", Application.WaitTimeout, async () => (await hold()).Register(Block) != default);

        void Block()
        {
            if (!Thread.CurrentThread.IsThreadPoolThread && Thread.CurrentThread.Name == "etcd-deadlines")
            {
                Interlocked.Increment(ref notified);
                release.Task.Wait();
            }
        }
    }

    /// <summary>Its timers never fire, like those of a starved pool.</summary>
    private sealed class StarvedClock : TimeProvider
    {
        public long Now { get; set; }

        public override long GetTimestamp() => Now;

        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
            => base.CreateTimer(static _ => { }, state, dueTime, period);
    }
}
