using ActorEtcd.Auth;
using ActorEtcd.Client;
using ActorEtcd.Concurrency;
using ActorEtcd.Host.Member.Api;
using ActorEtcd.Specs.Host.Member.Embedding;
using ActorEtcd.Specs.Support;
using Xunit;

namespace ActorEtcd.Specs.Host.Actors.Concurrency;

/// <summary>What the clean-up of a call deletes when it arrives late, after another call with the same lease.</summary>
public sealed class KeyQueueSpec
{
    [Fact]
    public async Task Late_clean_up_spares_a_key_on_which_another_call_relies()
    {
        var never = CancellationToken.None;
        using var data = new TempDir();
        await using var application = Application.Start(data);
        var store = new NodeStore(await application.Etcd.Node.WaitAsync(Application.WaitTimeout), Credentials.Internal);
        var queue = new KeyQueue(store, "job");
        var (holder, _) = await queue.JoinAsync((await store.GrantAsync(600, never)).Id, value: null, never);
        var lease = (await store.GrantAsync(600, never)).Id;

        // A repeated call keeps the place, and only its own clean-up removes the key.
        var (first, _) = await queue.JoinAsync(lease, "value", never);
        var (repeated, _) = await queue.JoinAsync(lease, value: null, never);
        await queue.LeaveAsync(first, evenIfFirst: true, never);
        Assert.Equal("value", (await application.Etcd.GetAsync(first.Key))!.Value.ToString());
        Assert.Equal(first.FencingRevision, repeated.FencingRevision);
        await queue.LeaveAsync(repeated, evenIfFirst: false, never);
        Assert.Null(await repeated.ConfirmAsync(never));

        // The key is created again.
        var (again, _) = await queue.JoinAsync(lease, value: null, never);
        await queue.LeaveAsync(repeated, evenIfFirst: true, never);
        Assert.NotNull(await again.ConfirmAsync(never));

        // Once it is first, an earlier call or an older member may have granted it without a write.
        await holder.ResignAsync(never);
        await queue.LeaveAsync(again, evenIfFirst: false, never);
        Assert.NotNull(await again.ConfirmAsync(never));
        await queue.LeaveAsync(again, evenIfFirst: true, never);
        Assert.Null(await again.ConfirmAsync(never));
    }
}
