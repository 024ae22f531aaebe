using System.Net.Sockets;
using ActorEtcd.Client;
using ActorEtcd.Host.Member.Embedding;
using Akka.Actor;
using Akka.Actor.Setup;
using Akka.Configuration;
using Akka.Hosting;
using Microsoft.Extensions.Hosting;

namespace ActorEtcd.TestKit;

/// <summary>
/// One instance of an <see cref="EtcdCluster"/>: an actor system with the application under test and, unless it is client-only, a node
/// of the store. It can be killed and restarted on the same data any number of times.
/// </summary>
public sealed class EtcdMember
{
    private const string SystemName = "test";

    /// <summary>
    /// Defaults that the application can override: no logging, which would be full of lost connections, and fast reconnects.
    /// </summary>
    private static readonly Config Defaults = ConfigurationFactory.ParseString("""
        akka {
          loglevel = OFF
          stdout-loglevel = OFF
          log-dead-letters = off
          remote.retry-gate-closed-for = 200ms
        }
        """);

    /// <summary>A killed member must not transfer leadership.</summary>
    private static readonly Config Own = ConfigurationFactory.ParseString($$"""
        akka {
          coordinated-shutdown.run-by-actor-system-terminate = off
          remote {
            etcd.applied-adapters = [{{LinkAdapter.Name}}]
            adapters.{{LinkAdapter.Name}} = "{{typeof(LinkAdapter).FullName}},{{typeof(LinkAdapter).Assembly.GetName().Name}}"
          }
        }
        """);

    private static readonly TimeSpan RetryPause = TimeSpan.FromMilliseconds(50);

    /// <summary>Null for a client-only instance.</summary>
    private readonly EtcdOptions? _node;
    private readonly Random _random;
    private readonly MemberLinks _links;
    private readonly MemberDisk _disk = new();
    private readonly EtcdClusterOptions _cluster;
    private MemberHost? _host;
    private int _copies;
    private volatile bool _hasEnded;

    internal EtcdMember(string name, EtcdOptions? node, int number, MemberId id, int seed, MemberLinks links, EtcdClusterOptions cluster)
    {
        Name = name;
        Number = number;
        Id = id;
        _node = node;
        _random = new Random(seed);
        _links = links;
        _cluster = cluster;
    }

    /// <summary>Its name, such as <c>member-1</c> or <c>client-1</c>.</summary>
    public string Name { get; }

    /// <summary>Whether the instance has no node and no disk, and uses the members as a remote cluster.</summary>
    public bool IsClientOnly => _node is null;

    /// <summary>Its data directory, for tests that corrupt or delete single files while the member is killed.</summary>
    /// <exception cref="InvalidOperationException">The instance is client-only.</exception>
    public string DataDirectory => _node?.DataDirectory ?? throw NoDisk();

    /// <summary>
    /// Whether the instance is running, even if it is partitioned or its disk is faulty. False once it is killed or its actor system has
    /// terminated, for example because the split brain resolver downed it.
    /// </summary>
    public bool IsRunning => _host is { System.WhenTerminated.IsCompleted: false };

    /// <summary>The member's actor system, which is new after each restart.</summary>
    /// <exception cref="InvalidOperationException">The member is not running.</exception>
    public ActorSystem System => Running.System;

    /// <summary>What the application under test has registered, such as its actors.</summary>
    /// <exception cref="InvalidOperationException">The member is not running.</exception>
    public IServiceProvider Services => Running.Host.Services;

    /// <summary>The store, accessed through this member.</summary>
    /// <exception cref="InvalidOperationException">The member is not running.</exception>
    public Etcd Etcd => Etcd.Get(System);

    /// <summary>The member's position in order of creation, from 1.</summary>
    internal int Number { get; }

    internal MemberId Id { get; }

    /// <summary>Opens the endpoints of a client-only instance for one run.</summary>
    internal Func<ClientRelay[]> OpenRelays { get; init; } = static () => [];

    internal EtcdNode? Node => _host is { System: { WhenTerminated.IsCompleted: false } system }
        && Etcd.Get(system).Node is { IsCompletedSuccessfully: true, Result: var node } ? node : null;

    private MemberHost Running => _host ?? throw new InvalidOperationException($"{Name} was killed; start it again first");

    private MemberDisk Disk => IsClientOnly ? throw NoDisk() : _disk;

    /// <summary>
    /// Stops the member abruptly, like a process crash: peers are not notified, and written data stays. Does nothing if it is not
    /// running.
    /// </summary>
    public async Task KillAsync()
    {
        if (Interlocked.Exchange(ref _host, null) is { } host)
        {
            _links.Silence(Id, isSilent: true);
            await host.KillAsync().ConfigureAwait(false);
        }
    }

    /// <summary>Kills the member if it runs, starts it on its existing data, and waits until it serves.</summary>
    /// <exception cref="TimeoutException">
    /// It does not serve within <see cref="EtcdCluster.OperationTimeout"/>, for example because there is no quorum.
    /// </exception>
    public async Task RestartAsync(CancellationToken cancellationToken = default)
    {
        await KillAsync().ConfigureAwait(false);
        await StartAsync(cancellationToken).ConfigureAwait(false);
        await WaitUntilServingAsync(cancellationToken).ConfigureAwait(false);
    }

    /// <summary>
    /// Starts the instance on its existing data, unless it is running. Returns once its actor system exists, and needs no quorum: the
    /// application may still be starting. <see cref="WaitUntilServingAsync"/> waits for the rest.
    /// </summary>
    public async Task StartAsync(CancellationToken cancellationToken = default)
    {
        ObjectDisposedException.ThrowIf(_hasEnded, typeof(EtcdCluster));
        if (IsRunning)
        {
            return;
        }

        await KillAsync().ConfigureAwait(false);
        var relays = OpenRelays();
        var starting = new CancellationTokenSource();
        var created = new TaskCompletionSource<ActorSystem>(TaskCreationOptions.RunContinuationsAsynchronously);
        IHost? host = null;
        try
        {
            host = Build(relays, created);
            _links.Silence(Id, isSilent: false);

            // The application's start-up may block its thread until the store serves.
            var started = Task.Run(() => host.StartAsync(starting.Token), CancellationToken.None);
            await Task.WhenAny(created.Task, started).Unwrap().WaitAsync(EtcdCluster.OperationTimeout, cancellationToken).ConfigureAwait(false);
            _host = new MemberHost(host, await created.Task.ConfigureAwait(false), started, starting, relays);
        }
        catch
        {
            Array.ForEach(relays, static relay => relay.Dispose());
            await starting.CancelAsync().ConfigureAwait(false);
            starting.Dispose();
            host?.Dispose();
            throw;
        }
    }

    /// <summary>Waits until the application has started and the store serves it, which takes a quorum.</summary>
    /// <exception cref="InvalidOperationException">The instance is not running.</exception>
    /// <exception cref="TimeoutException">It does not serve within <see cref="EtcdCluster.OperationTimeout"/>.</exception>
    public async Task WaitUntilServingAsync(CancellationToken cancellationToken = default)
    {
        var host = Running;
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        deadline.CancelAfter(EtcdCluster.OperationTimeout);
        try
        {
            await host.Started.WaitAsync(deadline.Token).ConfigureAwait(false);
            var etcd = Etcd.Get(host.System);
            await (IsClientOnly ? ReachAsync(etcd, deadline.Token) : etcd.Node.WaitAsync(deadline.Token)).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (deadline.IsCancellationRequested && !cancellationToken.IsCancellationRequested)
        {
            throw new TimeoutException(
                $"{Name} did not serve within {EtcdCluster.OperationTimeout}; while there is no quorum, start instances with {nameof(StartAsync)}");
        }
    }

    /// <summary>Kills the member and deletes its data directory, as if its volume were lost. <see cref="RestartAsync"/> starts it again.</summary>
    /// <exception cref="InvalidOperationException">The instance is client-only.</exception>
    public async Task WipeAsync()
    {
        var directory = DataDirectory;
        await KillAsync().ConfigureAwait(false);
        if (Directory.Exists(directory))
        {
            Directory.Delete(directory, recursive: true);
        }
    }

    /// <summary>
    /// Kills the member and copies its data directory, like a volume snapshot, for <see cref="RollBackAsync"/>.
    /// <see cref="RestartAsync"/> starts it again.
    /// </summary>
    public async Task<EtcdDataCopy> CopyDataAsync()
    {
        var path = $"{DataDirectory}.copy-{Interlocked.Increment(ref _copies)}";
        await KillAsync().ConfigureAwait(false);
        return new EtcdDataCopy(this, path);
    }

    /// <summary>Kills the member and replaces its data directory with an earlier copy. <see cref="RestartAsync"/> starts it again.</summary>
    /// <exception cref="ArgumentException">The copy was taken of another member.</exception>
    public async Task RollBackAsync(EtcdDataCopy copy)
    {
        if (copy.Member != this)
        {
            throw new ArgumentException($"the copy was taken of {copy.Member}, not of {Name}", nameof(copy));
        }

        await WipeAsync().ConfigureAwait(false);
        copy.Restore();
    }

    /// <summary>Simulates a full WAL disk until <see cref="EtcdCluster.Heal"/>. Pending writes wait.</summary>
    public void FillDisk() => Disk.IsFull = true;

    /// <summary>Adds this delay to each WAL fsync until <see cref="EtcdCluster.Heal"/>.</summary>
    public void SlowDisk(TimeSpan flush)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(flush, TimeSpan.Zero);
        Disk.FlushDelay = flush;
    }

    /// <summary>The member's name.</summary>
    public override string ToString() => Name;

    /// <summary>Kills the instance for good, without waiting for a slow disk.</summary>
    internal Task EndAsync()
    {
        _hasEnded = true;
        HealDisk();
        return KillAsync();
    }

    internal void HealDisk() => (_disk.IsFull, _disk.FlushDelay) = (false, TimeSpan.Zero);

    private static async Task ReachAsync(Etcd etcd, CancellationToken cancellationToken)
    {
        while (true)
        {
            try
            {
                await etcd.GetAsync("health", cancellationToken).ConfigureAwait(false);
                return;
            }
            catch (EtcdException refusal) when (refusal.Error != EtcdError.Stopped)
            {
                await Task.Delay(RetryPause, cancellationToken).ConfigureAwait(false);
            }
        }
    }

    private InvalidOperationException NoDisk() => new($"{Name} is client-only and has no disk; choose one of {nameof(EtcdCluster.Members)}");

    private IHost Build(ClientRelay[] relays, TaskCompletionSource<ActorSystem> created)
    {
        var builder = Microsoft.Extensions.Hosting.Host.CreateEmptyApplicationBuilder(new HostApplicationBuilderSettings());
        builder.Services.AddAkka(SystemName, akka =>
        {
            akka.WithActors((system, _) => created.SetResult(system));
            Configure(akka, relays);
        });
        _cluster.ConfigureHost?.Invoke(builder, this);
        return builder.Build();
    }

    private void Configure(AkkaConfigurationBuilder akka, ClientRelay[] relays)
    {
        var links = new MemberLinksSetup(Id, _links);
        akka.AddSetup(links);
        akka.AddSetup(new EmbeddedNodeSetup
        {
            Files = _disk,
            Wire = (other, connection) => new LinkStream((NetworkStream)connection, _links, other, Id),
            RandomSeed = _random.Next(),
            SystemSetup = ActorSystemSetup.Create(links),
        });
        _cluster.ConfigureAkka?.Invoke(akka, this);
        if (_cluster.IncludeRemoting)
        {
            RemotingAdapter.AddTo(akka);
        }

        akka.AddHocon(Defaults, HoconAddMode.Append).AddHocon(Own, HoconAddMode.Prepend)
            .WithEtcd(_node ?? new EtcdOptions { Endpoints = string.Join(',', relays.Select(static relay => relay.Url)) });
    }
}
