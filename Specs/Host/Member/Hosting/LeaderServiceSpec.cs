using System.Collections.Concurrent;
using System.Threading.Channels;
using ActorEtcd.Client;
using ActorEtcd.Specs.Host.Member.Api;
using ActorEtcd.Specs.Host.Member.Embedding;
using ActorEtcd.Specs.Support;
using ActorEtcd.TestKit;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Xunit;
using Xunit.Abstractions;

namespace ActorEtcd.Specs.Host.Member.Hosting;

public sealed class LeaderServiceSpec(ContractStore.Embedded store, ITestOutputHelper output)
    : IClassFixture<ContractStore.Embedded>, IDisposable
{
    private readonly Channel<Worker> _workers = Channel.CreateUnbounded<Worker>();
    private readonly RecordedLog _log = new();
    private readonly string _name = $"{Guid.NewGuid():N}";

    private Etcd Etcd => store.Instance.Etcd;

    public void Dispose() => _log.Dispose();

    [Fact]
    public async Task Lost_leadership_cancels_the_worker_and_the_next_term_has_a_new_one()
    {
        using var host = await StartAsync();
        var first = await NextAsync();

        await Etcd.DeleteAsync(first.Term.Key);
        await TestHosts.UntilAsync("the cancellation", () => first.Token.IsCancellationRequested);
        first.Work.SetCanceled(first.Token);

        var second = await NextAsync();
        Assert.NotSame(first, second);
        Assert.NotNull(first.WasDisposedAsLeader);
        Assert.True(second.Term.FencingRevision > first.Term.FencingRevision);
        Assert.Equal(second.Term.FencingRevision, (await Etcd.LeaderAsync($"leaders/{_name}"))!.CreateRevision);
        Assert.DoesNotContain(_log.Lines, static line => line.Level >= LogLevel.Error);
    }

    [Fact]
    public async Task Stopping_host_resigns_only_after_its_worker_even_past_the_shutdown_timeout()
    {
        using var host = await StartAsync();
        var first = await NextAsync();
        using var standby = await StartAsync();
        using var shutdown = new CancellationTokenSource();

        var stopping = host.StopAsync(shutdown.Token);
        await TestHosts.UntilAsync("the cancellation", () => first.Token.IsCancellationRequested);
        await Etcd.PutAsync("last-write", "1");
        Assert.False(stopping.IsCompleted);
        await shutdown.CancelAsync();
        await stopping.WaitAsync(Application.WaitTimeout);
        first.Work.SetResult();

        await NextAsync();
        Assert.True(first.WasDisposedAsLeader);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Failed_worker_is_logged_and_replaced(bool isTimeout)
    {
        using var host = await StartAsync();
        var first = await NextAsync();

        first.Work.SetException(isTimeout ? new TaskCanceledException() : new InvalidOperationException());

        Assert.True((await NextAsync()).Term.FencingRevision > first.Term.FencingRevision);
        Assert.True(first.Token.IsCancellationRequested);
        Assert.True(_log.Has(LogLevel.Error, "failed, so this instance resigns"));
    }

    [Fact]
    public async Task Finished_worker_leads_until_its_host_stops()
    {
        using var host = await StartAsync();
        var worker = await NextAsync();

        worker.Work.SetResult();
        await Etcd.PutAsync("later", "1");

        Assert.True(worker.Term.IsHeld);
        await host.StopAsync();
        Assert.Null(await Etcd.GetAsync(worker.Term.Key));
    }

    [Fact]
    public async Task Failed_campaign_is_repeated_and_logged_once()
    {
        using var host = await StartAsync(new FailingTwice(Etcd));

        await NextAsync();

        Assert.Single(_log.Lines, static line => line.Level == LogLevel.Warning);
    }

    [Fact]
    public async Task Second_worker_for_one_election_is_refused()
    {
        var builder = TestHosts.NewBuilder();
        builder.Services.AddSingleton<IEtcd>(Etcd).AddEtcdLeaderService<Worker>("a").AddEtcdLeaderService<Witness>("a");

        var refusal = await Assert.ThrowsAsync<InvalidOperationException>(() => builder.RunAsync());

        Assert.Matches("already has a worker", refusal.Message);
    }

    [Fact]
    public Task One_name_below_two_prefixes_is_two_elections()
    {
        var builder = TestHosts.NewBuilder();
        builder.Services.AddSingleton<IEtcd>(Etcd).AddSingleton(_workers)
            .AddEtcdLeaderService<Worker>(_name, static election => election.Prefix = "tenant")
            .AddEtcdLeaderService<Worker>(_name);
        return builder.RunAsync(async _ =>
        {
            Worker[] workers = [await NextAsync(), await NextAsync()];
            Array.ForEach(workers, static worker => worker.Work.SetResult());
            Assert.Equal(["leaders", "tenant"], workers.Select(static one => $"{one.Term.Key}".Split('/')[0]).Order());
        });
    }

    [Fact]
    [Trait("Category", "Extended")]
    public async Task Uncancelled_workers_under_faults_never_overlap_and_no_host_stops()
    {
        var seed = SpecEnvironment.NextSeed();
        output.WriteLine($"ACTOR_ETCD_SPECS_SEED={seed}");
        var history = new History();
        string[] elections = ["a", "b", "c"];
        await using var cluster = await EtcdCluster.StartAsync(new EtcdClusterOptions
        {
            Seed = seed,
            ConfigureHost = (host, instance) =>
            {
                host.Services.AddEtcd().AddSingleton(history).AddSingleton(instance);
                Array.ForEach(elections, name => host.Services.AddEtcdLeaderService<Witness>(
                    name, static election => election.TimeToLive = TimeSpan.FromSeconds(3)));
            },
        });

        await SpreadAsync();
        await cluster.RunFaultsAsync(new EtcdFaultSchedule
        {
            Rounds = SpecEnvironment.Length(brief: 3, full: 20),
            Faults = [EtcdFault.Kill, EtcdFault.Stop, EtcdFault.Pause, EtcdFault.Partition, EtcdFault.Wipe],
            DuringFault = victims => TestHosts.UntilAsync("leaders among the others", () => elections.All(
                name => history.Active(name).Any(term => !victims.Contains(term.Instance)))),
            AfterFault = SpreadAsync,
        });

        // Without a quorum, the waiting candidates lose their leases too.
        cluster.Partition(cluster.Members[0]);
        cluster.Partition(cluster.Members[1]);
        await TestHosts.UntilAsync("the end of all terms", () => !elections.SelectMany(history.Active).Any());
        cluster.Heal();
        await SpreadAsync();
        Assert.Empty(history.Violations);
        Assert.Empty(cluster.Members.SelectMany(static member => member.Exits));

        // Each instance then leads one election, so every fault hits a leader.
        Task SpreadAsync() => Task.WhenAll(elections.Zip(cluster.Members, (name, wanted) =>
            Poll.UntilAsync($"{wanted} to lead {name}", EtcdCluster.OperationTimeout, async () =>
            {
                if (history.Active(name).FirstOrDefault(term => term.Instance != wanted) is { } other)
                {
                    await other.Held.DisposeAsync();
                }

                return history.Active(name).Any(term => term.Instance == wanted);
            })));
    }

    private Task<Worker> NextAsync() => _workers.Reader.ReadAsync().AsTask().WaitAsync(Application.WaitTimeout);

    private async Task<IHost> StartAsync(IEtcd? etcd = null)
    {
        var builder = TestHosts.NewBuilder();
        builder.Services.AddSingleton(etcd ?? Etcd).AddSingleton(_workers).AddSingleton<ILoggerFactory>(_log)
            .AddEtcdLeaderService<Worker>(_name, static election => election.TimeToLive = TimeSpan.FromMinutes(10));
        var host = builder.Build();
        await host.StartAsync();
        return host;
    }

    private sealed class Worker(Channel<Worker> started) : IEtcdLeaderWorker, IDisposable
    {
        public TaskCompletionSource Work { get; } = new();

        public IEtcdHeldKey Term { get; private set; } = null!;

        public CancellationToken Token { get; private set; }

        public bool? WasDisposedAsLeader { get; private set; }

        public Task RunAsync(IEtcdHeldKey term, CancellationToken cancellationToken)
        {
            (Term, Token) = (term, cancellationToken);
            started.Writer.TryWrite(this);
            return Work.Task;
        }

        public void Dispose() => WasDisposedAsLeader = Term.IsHeld;
    }

    private sealed class FailingTwice(IEtcd inner) : DelegatingEtcd(inner)
    {
        private int _calls;

        public override Task<IEtcdHeldKey> CampaignAsync(
            Bytes name, Bytes value, TimeSpan? timeToLive = null, CancellationToken cancellationToken = default)
            => ++_calls <= 2
                ? throw new EtcdException(EtcdError.LeaseNotFound)
                : base.CampaignAsync(name, value, timeToLive, cancellationToken);
    }

    private sealed record Term(EtcdMember Instance, IEtcdHeldKey Held, CancellationToken Token)
    {
        public string Election => Held.Key.ToString().Split('/')[1];
    }

    private sealed class History
    {
        private readonly ConcurrentQueue<Term> _terms = new();

        public ConcurrentQueue<string> Violations { get; } = new();

        public IEnumerable<Term> Active(string election)
            => _terms.Where(term => term.Election == election && !term.Token.IsCancellationRequested);

        // The kit's pause does not hold back the cancellation, so paused instances need no exception.
        public void Begin(Term term)
        {
            _terms.Enqueue(term);
            var rival = _terms.FirstOrDefault(other => other != term && other.Election == term.Election
                && (!other.Token.IsCancellationRequested || other.Held.FencingRevision >= term.Held.FencingRevision));
            if (rival is not null && !term.Token.IsCancellationRequested)
            {
                Violations.Enqueue($"{term.Instance} began {term.Election} before {rival.Instance} had ended");
            }
        }
    }

    private sealed class Witness(History history, EtcdMember instance) : IEtcdLeaderWorker
    {
        public Task RunAsync(IEtcdHeldKey term, CancellationToken cancellationToken)
        {
            history.Begin(new Term(instance, term, cancellationToken));
            return Task.Delay(Timeout.Infinite, cancellationToken);
        }
    }
}
