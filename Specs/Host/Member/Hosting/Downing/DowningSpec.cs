using System.Collections.Concurrent;
using ActorEtcd.Client;
using ActorEtcd.Specs.Support;
using ActorEtcd.TestKit;
using Akka.Cluster.Hosting;
using Akka.Hosting;
using Akka.Remote.Hosting;
using Xunit;
using Xunit.Abstractions;
using AkkaCluster = Akka.Cluster.Cluster;

namespace ActorEtcd.Specs.Host.Member.Hosting.Downing;

/// <summary>Real downing. <see cref="DowningRun"/> explains the letters.</summary>
[Trait("Category", "Extended")]
public sealed class DowningSpec(ITestOutputHelper output)
{
    [Fact]
    public async Task Broken_link_between_followers_downs_one_end_and_the_store_serves()
    {
        await using var run = new DowningRun();
        await run.StartAsync("LAB");

        run.Cut("AB");

        await run.UntilAsync("an exit", () => run.Running.Length < 3);
        await run.UntilSettledAsync(run.Running);
        Assert.Equal(2, run.Running.Length);
        await run.UntilStoreServesAsync();
    }

    /// <summary>As if L had started while the store was full.</summary>
    [LongFact]
    public async Task Broken_link_beside_a_voter_that_has_not_registered_downs_one_end()
    {
        await using var run = new DowningRun();
        await run.StartAsync("LAB");
        var (etcd, key) = (run['L'].Etcd, run['L'].Etcd.Downed!.OwnReaderKey);
        await Poll.UntilAsync("the registration", EtcdCluster.OperationTimeout, () => etcd.GetAsync(key));
        await etcd.DeleteAsync(key);

        run.Cut("AB");

        await run.UntilSettledAsync("LA");
        await run.UntilStoreServesAsync();
        Assert.NotNull(await etcd.GetAsync(key));
    }

    /// <summary>
    /// The oldest instance has the singleton, and is a victim wherever the decision allows that. In the second case,
    /// the store moves its leadership to B, so that both ends reach it again.
    /// </summary>
    [LongFact]
    public Task Every_distinct_fault_of_three_keeps_the_quorum_and_one_copy_of_each_actor() => RunAllAsync(
        ("ALB", "AB", "LA", RejoinsVia: 'L'),
        ("ALB", "LA", "AB", RejoinsVia: 'B'),
        ("ALB", "LA AB", "LB", null),
        ("LAB", "LA LB", "AB", null),
        ("LAB", "LA LB AB", "", null));

    [LongFact]
    public Task Client_is_downed_in_place_of_a_voter() => RunAllAsync(
        ("XLAB", "XA", "LAB", RejoinsVia: 'L'),
        ("XLAB", "XL XA XB", "LAB", null),
        ("XYLAB", "XY", "LABX", null));

    [LongFact]
    public async Task Partitioned_pair_with_an_arbiter_keeps_the_member_that_serves()
    {
        await using var pair = await EtcdCluster.StartAsync(new EtcdClusterOptions
        {
            Members = 2,
            HasArbiter = true,
            IncludeRemoting = true,
            ConfigureAkka = static (akka, _) => akka
                .AddHocon("akka.cluster.split-brain-resolver.stable-after = 10s", HoconAddMode.Prepend)
                .WithRemoting("127.0.0.1", 0)
                .WithClustering()
                .WithEtcdClustering(static options => options.Discovery.RegisterSelf = false),
        });
        var nodes = pair.Members.Select(static member => AkkaCluster.Get(member.System)).ToList();
        nodes.ForEach(node => node.Join(nodes[0].SelfAddress));
        await pair.WaitForAkkaClusterAsync();

        pair.Partition();

        await pair.WaitUntilAsync("one instance", async () =>
            pair.Members.Where(static member => member.IsRunning).ToList() is [var survivor]
            && AkkaCluster.Get(survivor.System).State.Members.Count == 1
            && await survivor.Etcd.PutAsync("a", "1") > 0);
    }

    private static async Task RunAsync(string ages, string links, string survivors, char? rejoinsVia)
    {
        await using var run = new DowningRun();
        await run.StartAsync(ages);
        await run.UntilActorsServeAsync();
        var all = run.Running;

        run.Cut(links);

        await run.UntilSettledAsync(survivors);
        if (survivors.Length > 0)
        {
            await run.UntilStoreServesAsync();
            await run.UntilActorsServeAsync();
        }

        char[] victims = [.. all.Except(survivors)];
        if (rejoinsVia is { } seed)
        {
            // A supervisor restarts the victim into the same fault, and no other instance may pay for that.
            await run[victims[0]].RestartAsync();
            run.Join(victims[0], seed);
            await run.UntilSettledAsync(survivors);
            await run.UntilStoreServesAsync();
        }

        run.Cluster.Heal();
        await Task.WhenAll(victims.Select(victim => run[victim].RestartAsync()));
        Array.ForEach(victims, victim => run.Join(victim, (survivors + all)[0]));
        await run.UntilSettledAsync(all);
        await run.UntilActorsServeAsync();
    }

    // The cases mostly wait.
    private async Task RunAllAsync(params (string Ages, string Links, string Survivors, char? RejoinsVia)[] cases)
    {
        ConcurrentQueue<string> failures = [];
        await Task.WhenAll(cases.Select(async one =>
        {
            var failure = await Record.ExceptionAsync(
                () => RunAsync(one.Ages, one.Links, one.Survivors, one.RejoinsVia));
            output.WriteLine($"{one}: {failure?.ToString() ?? "passed"}");
            if (failure is not null)
            {
                failures.Enqueue($"{one}: {failure.Message}");
            }
        }));
        Assert.True(failures.IsEmpty, string.Join('\n', failures));
    }
}
