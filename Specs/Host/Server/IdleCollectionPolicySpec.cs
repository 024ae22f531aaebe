using ActorEtcd.Host.Server;
using Xunit;
using static ActorEtcd.Host.Server.IdleCollectionPolicy.Step;

namespace ActorEtcd.Specs.Host.Server;

public sealed class IdleCollectionPolicySpec
{
    [Fact]
    public void Idle_server_compacts_once_after_each_burst() =>
        Assert.Equal([None, Measure, Compact, None, None, Measure, Compact], Steps([200, 1, 1, 1, 200, 1, 1]));

    [Fact]
    public void Server_without_a_burst_compacts_only_after_its_start() =>
        Assert.Equal([Measure, Compact, .. Enumerable.Repeat(None, 998)], Steps([.. Enumerable.Repeat(1, 1000)]));

    [Fact]
    public void Large_heap_with_many_free_regions_is_collected_in_the_background_while_the_server_is_idle() =>
        Assert.Equal(
            [None, Measure, Release, None, .. Enumerable.Repeat(Release, 6), None, None],
            Steps([900, 1, 1, 50, .. Enumerable.Repeat(1, 8)], heapMegabytes: 200, freeMegabytes: 600));

    [Fact]
    public void Light_load_after_a_burst_gets_background_collections_and_the_pause_waits_until_it_ends() =>
        Assert.Equal(
            [None, Measure, .. Enumerable.Repeat(Release, 7), None, None, Measure, Compact],
            Steps([900, .. Enumerable.Repeat(15, 10), 1, 1], freeMegabytes: 300));

    [Fact]
    public void Varying_load_without_a_burst_brings_no_collection() =>
        Assert.Equal([None], Steps([.. Enumerable.Range(0, 1000).Select(static look => 5 + (look % 100))], freeMegabytes: 300).Distinct());

    [Fact]
    public void New_work_postpones_the_pause() => Assert.Equal([None, Measure, None, None, Measure, Compact], Steps([200, 1, 5, 5, 1, 1]));

    [Theory]
    [InlineData(100, 5)]
    [InlineData(30, 0.1)]
    public void Heap_whose_pause_would_be_long_is_not_compacted(long heapMegabytes, double electionSeconds) =>
        Assert.Equal([None, Measure, None, None], Steps([200, 1, 1, 1], heapMegabytes, electionSeconds));

    [Fact]
    public void Burst_that_is_small_beside_the_heap_brings_no_collection() => Assert.Equal([None, None], Steps([200, 1], heapMegabytes: 1000));

    private static List<IdleCollectionPolicy.Step> Steps(int[] megabytesByLook, long heapMegabytes = 30, double electionSeconds = 1, long freeMegabytes = 5)
    {
        var end = new IdleCollectionPolicy(TimeSpan.FromSeconds(electionSeconds));
        var allocated = 0L;
        return [.. megabytesByLook.Select(megabytes => end.Look(allocated += (long)megabytes << 20, heapMegabytes << 20, freeMegabytes << 20))];
    }
}
