using ActorEtcd.Specs.Processes.Support;
using ActorEtcd.Specs.Support;
using Xunit;

namespace ActorEtcd.Specs.Processes.Host.Member.Arbiter;

/// <summary>Two processes with <c>WithEtcdClustering</c>, whose embedded nodes have etcd as their arbiter.</summary>
public sealed class AkkaPairSpec
{
    private const string Healthy = "RecordOpen up=2 unreachable=0 writes=True";
    private const string Survived = "HeldHere up=1 unreachable=0 writes=True";
    private const int StableAfterSeconds = 10;

    [LongFact]
    public Task Follower_survives_the_kill_of_the_leader() => KillAsync(victim: 1);

    [LongFact]
    public Task Leader_survives_the_kill_of_the_follower() => KillAsync(victim: 0);

    [LongFact]
    public Task Partition_leaves_exactly_one_instance_that_serves() => PartitionAsync(healsStore: false);

    /// <summary>The instance without the record can then get the resolver's lease, and down the holder.</summary>
    [LongFact]
    public Task Store_that_reconnects_at_the_decision_leaves_one_that_serves() => PartitionAsync(healsStore: true);

    [LongFact]
    public Task Instance_with_a_starved_thread_pool_claims_the_record() => RunAsync(static async (instances, _, _) =>
    {
        await instances[0].Input.WriteLineAsync();
        await instances[0].WaitForLineAsync("starved");
        await UntilAsync("writes=False", instances[0]);
        await instances[1].KillAsync();
        await UntilAsync("HeldHere", instances[0]);
    });

    private static Task KillAsync(int victim) => RunAsync(async (instances, _, _) =>
    {
        await instances[victim].KillAsync();
        await UntilAsync(Survived, instances[1 - victim]);
    });

    private static Task PartitionAsync(bool healsStore) => RunAsync(async (instances, store, remoting) =>
    {
        Array.ForEach([.. store, .. remoting], static link => link.Freeze());
        if (healsStore)
        {
            await UntilAsync("unreachable=1", instances[0]);

            // The time of the fault is the subject here.
            await Task.Delay(TimeSpan.FromSeconds(StableAfterSeconds - 1));
            Array.ForEach(store, static link => link.Heal());
        }

        await Poll.UntilAsync(
            "an exit", ServerPair.Timeout, () => Task.FromResult(!instances.All(static one => one.IsRunning)));
        await UntilAsync(Survived, Assert.Single(instances, static one => one.IsRunning));
    });

    private static Task UntilAsync(string state, params ChildProcess[] instances) => Poll.UntilAsync(
        state,
        ServerPair.Timeout,
        () => Task.FromResult(instances.All(one => one.Errors[^1].Contains(state, StringComparison.Ordinal))));

    // Akka's resolver favours instance 0, which has the lower address. The store's leader is instance 1.
    private static async Task RunAsync(Func<ChildProcess[], TcpProxy[], TcpProxy[], Task> body)
    {
        using var root = new TempDir();
        await using var arbiter = await SingleServer.StartAsync(ServerKind.Etcd);
        var links = Enumerable.Range(0, 4).Select(static _ => FreePorts.Next())
            .Select(static port => (Listen: port, Proxy: new TcpProxy(port)))
            .OrderBy(static link => link.Proxy.Port).ToArray();
        TcpProxy[] proxies = [.. links.Select(static link => link.Proxy)];
        await using ChildProcess first = Start(0), second = Start(1);
        try
        {
            await Poll.UntilAsync("the preferred leader", 2 * ServerPair.Timeout, () => Task.FromResult(
                second.Log.Contains("became leader", StringComparison.Ordinal)));
            await UntilAsync(Healthy, first, second);
            await body([first, second], proxies[..2], proxies[2..]);
        }
        catch (Exception failure)
        {
            throw new InvalidOperationException($"{failure.Message}\n{first.Log}\n---\n{second.Log}", failure);
        }
        finally
        {
            Array.ForEach(proxies, static proxy => proxy.Dispose());
        }

        ChildProcess Start(int number) => AkkaInstance.Start(Path.Combine(root.Path, $"m{number}"), $$"""
            akka.remote.dot-netty.tcp {
              hostname = 127.0.0.1, port = {{links[2 + number].Listen}}, public-port = {{proxies[2 + number].Port}}
            }
            akka.cluster {
              seed-nodes = ["akka.tcp://{{AkkaInstance.SystemName}}@127.0.0.1:{{proxies[2].Port}}"]
              split-brain-resolver.stable-after = {{StableAfterSeconds}}s
            }
            akka.etcd {
              name = m{{number}}, leader-priority = {{number}}
              initial-cluster = "m0={{proxies[0].Url}},m1={{proxies[1].Url}}"
              listen-peer-urls = "http://127.0.0.1:{{links[number].Listen}}"
              arbiter = "{{arbiter.Process.Settings.ClientUrl}}/pairs"
            }
            """);
    }
}
