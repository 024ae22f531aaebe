using System.Runtime.CompilerServices;
using ActorEtcd.Client;
using ActorEtcd.Specs.Host.Member.Hosting;
using ActorEtcd.Specs.Support;
using ActorEtcd.TestKit;
using Akka.Actor;
using Akka.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Xunit;

namespace ActorEtcd.Specs.Host.Member.Embedding;

/// <summary>The test kit runs an application's host as production would.</summary>
[Trait("Category", "Extended")]
public sealed class EtcdClusterHostsSpec
{
    [Theory]
    [InlineData(typeof(IOException))]
    [InlineData(typeof(OperationCanceledException))]
    public async Task Crash_of_a_hosted_service_stops_the_instance_and_fails_the_schedule(Type kind)
    {
        var work = new TaskCompletionSource();
        await using var cluster = await StartWithWorkerAsync(work.Task);
        var member = cluster.Members[0];

        var failure = await Assert.ThrowsAsync<InvalidOperationException>(() => cluster.RunFaultsAsync(new()
        {
            Faults = [EtcdFault.Partition],
            DuringFault = _ =>
            {
                work.SetException((Exception)Activator.CreateInstance(kind)!);
                return new TaskCompletionSource().Task;
            },
        }).WaitAsync(Application.WaitTimeout));

        await TestHosts.UntilAsync("the exit", () => !member.IsRunning);
        Assert.IsType(kind, Assert.Single(member.Exits).Exception);
        Assert.Matches("(?s)member-1 crashed.*seed 7.*1. Partition member-1", failure.Message);
    }

    [Fact]
    public async Task Crash_before_the_schedule_fails_it_unless_the_test_has_restarted_the_instance()
    {
        var work = new TaskCompletionSource();
        await using var cluster = await StartWithAsync(etcd => new Worker(etcd, work.Task));
        work.SetException(new IOException());
        work = new TaskCompletionSource();
        await TestHosts.UntilAsync("the exit", () => !cluster.Members[0].IsRunning);

        await Assert.ThrowsAsync<InvalidOperationException>(() => RunOnceAsync(cluster, EtcdFault.Kill));

        await cluster.Members[0].RestartAsync();
        await RunOnceAsync(cluster, EtcdFault.Kill);
    }

    [Fact]
    public async Task Crash_during_a_graceful_stop_fails_the_schedule()
    {
        await using var cluster = await StartWithAsync(static _ => new FailingStop());

        await Assert.ThrowsAsync<InvalidOperationException>(() => RunOnceAsync(cluster, EtcdFault.Stop));

        Assert.IsType<IOException>(Assert.Single(cluster.Members[0].Exits).Exception);
    }

    [Fact]
    public async Task Stop_runs_the_shutdown_of_hosted_services_and_a_kill_does_not()
    {
        await using var cluster = await StartWithWorkerAsync(new TaskCompletionSource().Task);
        var member = cluster.Members[0];
        await member.RestartAsync();
        Assert.Null(await member.Etcd.GetAsync("stopped"));

        var etcd = member.Etcd;
        await member.StopAsync();

        Assert.False(etcd.Health.IsHealthy);
        Assert.False(member.IsRunning);
        await member.RestartAsync();
        Assert.NotNull(await member.Etcd.GetAsync("stopped"));
        Assert.Empty(member.Exits);
    }

    [Fact]
    public async Task Paused_leader_is_replaced_and_its_actors_wait()
    {
        await using var cluster = await EtcdCluster.StartAsync();
        var paused = await cluster.LeaderAsync();
        var other = cluster.Members.First(member => member != paused);

        paused.Pause();
        await PutAsync(other.Etcd, "a");
        var identity = ((ExtendedActorSystem)paused.System).Guardian.Ask<ActorIdentity>(new Identify(1));
        await PutAsync(other.Etcd, "b");
        Assert.False(identity.IsCompleted);

        paused.Resume();
        await identity.WaitAsync(Application.WaitTimeout);
        await PutAsync(paused.Etcd, "c");
        other.Pause();
    }

    [Fact]
    public async Task Schedule_with_the_same_seed_repeats_its_faults_and_has_every_kind()
    {
        var runs = await Task.WhenAll(RunAsync(), RunAsync());
        Assert.Equal(runs[0], runs[1]);
        Assert.Equal(Enum.GetNames<EtcdFault>().Order(), runs[0].Select(static step => step.Split(' ')[1]).Order());

        static async Task<IReadOnlyList<string>> RunAsync()
        {
            await using var cluster = await EtcdCluster.StartAsync(members: 1, seed: 3);
            return await cluster.RunFaultsAsync(new() { DuringFault = static _ => Task.CompletedTask });
        }
    }

    [Theory]
    [InlineData(false, false)]
    [InlineData(false, true)]
    [InlineData(true, false)]
    [InlineData(true, true)]
    public async Task Store_that_the_application_configures_is_moved_into_the_cluster(bool hasAkka, bool isRemote)
    {
        using var real = new TempDir();
        await using var cluster = await EtcdCluster.StartAsync(new EtcdClusterOptions
        {
            Members = 2,
            Clients = 1,
            ConfigureHost = (host, instance) => _ = hasAkka
                ? host.Services.AddEtcd().AddAkka("shop", akka => akka.WithEtcd(Configure))
                : host.Services.AddEtcd(Configure),
        });

        await PutAsync(cluster.Clients[0].Services.GetRequiredService<IEtcd>(), "a");

        var etcd = cluster.Members[1].Services.GetRequiredService<Etcd>();
        await Poll.UntilAsync("the value", Application.WaitTimeout, async () => await etcd.GetAsync("a") == "1");
        Assert.Equal(77, (await etcd.Node).Settings.LearnersMax);
        Assert.Empty(Directory.GetFileSystemEntries(real.Path));

        void Configure(EtcdOptions options)
        {
            (options.Endpoints, options.DataDirectory) = isRemote ? ($"unix://{real.Path}/s", "") : ("", real.Path);
            (options.WalDirectory, options.BackupUrl) = ($"{real.Path}/wal", $"file://{real.Path}/backup");
            options.Security["peer-cert-file"] = $"{real.Path}/missing.pem";
            options.MaxLearners = 77;
        }
    }

    [LongFact]
    public async Task Disposed_cluster_is_collected()
    {
        var first = await RunAndDisposeAsync();

        // The stack of a shared thread may refer to the cluster that used it last.
        await Poll.UntilAsync("the collection", EtcdCluster.OperationTimeout, async () =>
        {
            await RunAndDisposeAsync();
            GC.Collect();
            return !first.IsAlive;
        });
    }

    [MethodImpl(MethodImplOptions.NoInlining)]
    private static async Task<WeakReference> RunAndDisposeAsync()
    {
        await using var cluster = await EtcdCluster.StartAsync(new EtcdClusterOptions { Clients = 1 });
        return new WeakReference(cluster.Members[0].System);
    }

    private static Task PutAsync(IEtcd etcd, string key)
        => Poll.UntilAsync("a put", EtcdCluster.OperationTimeout, async () => await etcd.PutAsync(key, "1") > 0);

    private static Task<IReadOnlyList<string>> RunOnceAsync(EtcdCluster cluster, EtcdFault fault)
        => cluster.RunFaultsAsync(new() { Rounds = 1, Faults = [fault], DuringFault = static _ => Task.CompletedTask });

    private static Task<EtcdCluster> StartWithWorkerAsync(Task work) => StartWithAsync(etcd => new Worker(etcd, work));

    private static Task<EtcdCluster> StartWithAsync(Func<IEtcd, BackgroundService> create)
        => EtcdCluster.StartAsync(new EtcdClusterOptions
        {
            Members = 1,
            Seed = 7,
            ConfigureHost = (host, _) => host.Services.AddEtcd()
                .AddHostedService(services => create(services.GetRequiredService<IEtcd>())),
        });

    private sealed class FailingStop : BackgroundService
    {
        public override Task StopAsync(CancellationToken cancellationToken) => throw new IOException();

        protected override Task ExecuteAsync(CancellationToken stoppingToken) => Task.CompletedTask;
    }

    private sealed class Worker(IEtcd etcd, Task work) : BackgroundService
    {
        public override Task StopAsync(CancellationToken cancellationToken) => PutAsync(etcd, "stopped");

        protected override async Task ExecuteAsync(CancellationToken stoppingToken)
            => await work.WaitAsync(stoppingToken);
    }
}
