using System.Runtime.CompilerServices;
using ActorEtcd.Apply;
using ActorEtcd.Messages;
using ActorEtcd.Specs.Actors.Apply;
using ActorEtcd.Specs.Support;
using Xunit;

namespace ActorEtcd.Specs.Actors.Client;

/// <summary>When a member compacts near its quota, and what it holds meanwhile.</summary>
public sealed class QuotaCompactorSpec : LongTimeoutTestKit
{
    private const int KeysMax = 2000;

    private readonly EdgeNode _edge;

    public QuotaCompactorSpec() => _edge = new EdgeNode(TestActor, static settings => settings with
    {
        MemoryQuotaBytes = KeysMax * MemoryCost.OfNewKey(4),
        AutoCompaction = new(null, null) { CompactsNearQuota = true },
    });

    [Fact]
    public void Put_that_waits_for_a_compaction_keeps_no_view_alive()
    {
        PutKeys(percent: 101);
        var view = BeginPut();
        FishForMessage<AwaitCompaction>(static _ => true).Deconstruct(out var done);

        _edge.Node.Views.Current = new AppliedStore().Store.View;
        _edge.Store.Apply(AppliedStore.Put("k", ""));
        Until(() =>
        {
            GC.Collect();
            return !view.IsAlive;
        });
        GC.KeepAlive(done);
    }

    [Fact]
    public async Task Full_store_under_a_fence_refuses_a_put_and_keeps_its_history()
    {
        PutKeys(percent: 101);
        Apply(new AlarmRequest(AlarmAction.Activate, new MemberId(AlarmMember.FenceMarker), AlarmType.NoSpace));
        Assert.False(StartsCompaction());

        var put = _edge.Node.PutAsync(AppliedStore.Put("k", "")).AsTask().WaitAsync(RemainingOrDefault);
        (await ExpectMsgAsync<AwaitCompaction>()).Done.TryComplete(true);

        Assert.Equal(EtcdError.NoSpace, (await Assert.ThrowsAsync<EtcdException>(() => put)).Error);
    }

    [Theory]
    [InlineData(65)]
    [InlineData(78)]
    public void Delete_of_all_keys_keeps_its_history_until_puts_need_the_space(int percent)
    {
        PutKeys(percent);
        Assert.False(StartsCompaction());

        Apply(new DeleteRangeRequest("0", "9"));
        Assert.False(StartsCompaction());
        Assert.False(StartsCompaction());

        PutKeys(percent: 30);
        Assert.True(StartsCompaction());
    }

    [Fact]
    public void Puts_between_small_deletes_start_a_compaction()
    {
        PutKeys(percent: 78);
        Assert.False(StartsCompaction());

        Apply(new DeleteRangeRequest("1000", "1001"));
        PutKeys(percent: 10);
        Assert.True(StartsCompaction());
    }

    private bool StartsCompaction() => _edge.Node.Compactor.CompactIfNearQuota();

    private void PutKeys(int percent)
        => Apply([.. Enumerable.Range(0, KeysMax / 100 * percent).Select(key => AppliedStore.Put($"{key:d4}", ""))]);

    private void Apply(params RaftCommand[] commands)
    {
        _edge.Store.Apply(commands);
        _edge.CatchUp();
    }

    // Not inlined, so that no local variable keeps the view alive.
    [MethodImpl(MethodImplOptions.NoInlining)]
    private WeakReference BeginPut()
    {
        _ = _edge.Node.PutAsync(AppliedStore.Put("k", "")).AsTask();
        return new WeakReference(_edge.Node.View);
    }
}
