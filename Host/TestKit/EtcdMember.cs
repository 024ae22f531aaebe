using System.Collections.Concurrent;
using System.Net.Sockets;
using ActorEtcd.Client;
using ActorEtcd.Host.Member.Embedding;
using ActorEtcd.Raft;
using Akka.Actor;
using Akka.Actor.Setup;
using Microsoft.Extensions.Hosting;

namespace ActorEtcd.TestKit;

/// <summary>
/// One instance of an <see cref="EtcdCluster"/>: an actor system with the application under test and, unless it is client-only, a node
/// of the store. It can be killed and restarted on the same data any number of times.
/// </summary>
public sealed class EtcdMember
{
    private static readonly TimeSpan RetryPause = TimeSpan.FromMilliseconds(50);

    /// <summary>Null for a client-only instance.</summary>
    private readonly EtcdOptions? _node;
    private readonly Random _random;
    private readonly MemberLinks _links;
    private readonly MemberDisk _disk = new();
    private readonly EtcdClusterOptions _cluster;
    private readonly ConcurrentQueue<EtcdExit> _exits = [];
    private readonly PauseGate _pauses = new();
    private readonly Lock _startGate = new();
    private Task _start = Task.CompletedTask;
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
        Faults = new StoreFaults(seed + number);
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
    /// Whether the instance is running, even if it is paused, partitioned or its disk is faulty. False once it is killed
    /// or stopped, or has stopped by itself; see <see cref="Exits"/>.
    /// </summary>
    public bool IsRunning => _host is { IsRunning: true };

    /// <summary>Each time that the instance stopped by itself, or crashed while it was stopping, oldest first.</summary>
    public IReadOnlyList<EtcdExit> Exits => [.. _exits];

    /// <summary>The member's actor system, which is new after each restart.</summary>
    /// <exception cref="InvalidOperationException">The member is not running.</exception>
    public ActorSystem System => Running.System;

    /// <summary>What the application under test has registered, such as its actors.</summary>
    /// <exception cref="InvalidOperationException">The member is not running.</exception>
    public IServiceProvider Services => Running.Host.Services;

    /// <summary>The store, accessed through this member.</summary>
    /// <exception cref="InvalidOperationException">The member is not running.</exception>
    public Etcd Etcd => Running.Etcd;

    /// <summary>The member's position in order of creation, from 1.</summary>
    internal int Number { get; }

    internal MemberId Id { get; }

    internal StoreFaults Faults { get; }

    /// <summary>How many of the <see cref="Exits"/> came before the latest start.</summary>
    internal int ExitsBeforeStart { get; private set; }

    /// <summary>Whether it has stopped by itself, and the test has neither killed nor started it since.</summary>
    internal bool HasExited => _host is { IsRunning: false } && _exits.Count > ExitsBeforeStart;

    /// <summary>The failure with which it has exited, if any.</summary>
    internal Exception? Crash => HasExited ? _exits.Last().Exception : null;

    /// <summary>Null unless its node considers itself the leader.</summary>
    internal long? LeadsInTerm
        => !IsClientOnly && Node?.Status is { Role: RaftRole.Leader } status ? status.Term : null;

    /// <summary>Opens the endpoints of a client-only instance for one run.</summary>
    internal Func<ClientRelay[]> OpenRelays { get; init; } = static () => [];

    internal ArbiterStore? Arbiter { get; init; }

    internal EtcdNode? Node
        => _host is { IsRunning: true, Etcd.Node: { IsCompletedSuccessfully: true, Result: var node } } ? node : null;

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
            _links.Pause(Id, isPaused: false);
            await host.KillAsync().ConfigureAwait(false);
        }
    }

    /// <summary>
    /// Stops the instance gracefully, like SIGTERM: its hosted services stop, it leaves its Akka cluster, and its node
    /// transfers leadership. Does nothing if it is not running.
    /// </summary>
    /// <exception cref="TimeoutException">It does not stop within <see cref="EtcdCluster.OperationTimeout"/>.</exception>
    public async Task StopAsync(CancellationToken cancellationToken = default)
    {
        if (_host is { } host)
        {
            Resume();
            await host.StopAsync().WaitAsync(EtcdCluster.OperationTimeout, cancellationToken).ConfigureAwait(false);
            await KillAsync().ConfigureAwait(false);
        }
    }

    /// <summary>
    /// Freezes the instance until <see cref="Resume"/>, like a suspended process: its node, its links, and its actors
    /// and hosted services at their next message or <c>await</c>. Does nothing if the instance is not running.
    /// </summary>
    /// <remarks>Code on a thread of its own keeps running, as do the callbacks for a lost lock.</remarks>
    public void Pause()
    {
        PauseGate.ExemptCaller();
        SetPaused(IsRunning);
    }

    /// <summary>Ends a <see cref="Pause"/>, as <see cref="EtcdCluster.Heal"/> does too.</summary>
    public void Resume() => SetPaused(false);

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
    public Task StartAsync(CancellationToken cancellationToken = default)
    {
        // The test and the cluster may both restart an instance that has exited.
        lock (_startGate)
        {
            return _start = _start.IsCompleted ? StartOnceAsync(cancellationToken) : _start;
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
            var etcd = host.Etcd;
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
        Disk.DelayFlushes(flush);
    }

    /// <summary>
    /// Until <see cref="EtcdCluster.Heal"/>, this share of the instance's puts, deletes and transactions is applied and
    /// then fails as if the connection had been lost.
    /// </summary>
    /// <param name="probability">From 0 to 1.</param>
    public void DropReplies(double probability = 0.5)
    {
        ArgumentOutOfRangeException.ThrowIfNegative(probability);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(probability, 1);
        Faults.ReplyLoss = probability;
    }

    /// <summary>
    /// Until <see cref="EtcdCluster.Heal"/>, each of the instance's watches ends with <see cref="EtcdError.Compacted"/>
    /// in place of its next events, as if it had fallen behind. The store keeps its history.
    /// </summary>
    public void CancelWatches() => Faults.WatchEnd = EtcdError.Compacted;

    /// <summary>The member's name.</summary>
    public override string ToString() => Name;

    /// <summary>Kills the instance for good, without waiting for a slow disk.</summary>
    internal async Task EndAsync()
    {
        _hasEnded = true;
        HealDisk();
        await _start.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await KillAsync().ConfigureAwait(false);
    }

    /// <param name="name">Null for any lock or election.</param>
    internal bool Holds(Bytes? name) => IsRunning && Faults.Holds(name);

    internal void FailNode() => _host?.FailNode();

    /// <summary>Kills the instance unless it has restarted its node, as an orchestrator's health check would.</summary>
    internal Task EndNodeFailureAsync() => _host?.TryEndNodeFailure() is false ? KillAsync() : Task.CompletedTask;

    internal void HealDisk()
    {
        _disk.IsFull = false;
        _disk.DelayFlushes(TimeSpan.Zero);
    }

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

    private async Task StartOnceAsync(CancellationToken cancellationToken)
    {
        ObjectDisposedException.ThrowIf(_hasEnded, typeof(EtcdCluster));
        if (IsRunning)
        {
            return;
        }

        await KillAsync().ConfigureAwait(false);
        ExitsBeforeStart = _exits.Count;
        var relays = OpenRelays();
        IHost? host = null;
        try
        {
            host = Build(relays);
            _links.Silence(Id, isSilent: false);
            _host = await Task.Run(() => new MemberHost(host, relays, _pauses, _exits.Enqueue), cancellationToken)
                .ConfigureAwait(false);
        }
        catch
        {
            Array.ForEach(relays, static relay => relay.Dispose());
            host?.Dispose();
            throw;
        }
    }

    private InvalidOperationException NoDisk() => new($"{Name} is client-only and has no disk; choose one of {nameof(EtcdCluster.Members)}");

    private void SetPaused(bool isPaused)
    {
        _links.Pause(Id, isPaused);
        _host?.Pause(isPaused);
    }

    private IHost Build(ClientRelay[] relays)
    {
        var links = new MemberLinksSetup(Id, _links, _pauses);
        var node = new EmbeddedNodeSetup
        {
            Files = _disk,
            Records = Arbiter,
            Faults = Faults,
            Wire = (other, connection) => new LinkStream((NetworkStream)connection, _links, other, Id),
            RandomSeed = _random.Next(),
            SystemSetup = ActorSystemSetup.Create(links),
        };
        var store = _node ?? new EtcdOptions { Endpoints = string.Join(',', relays.Select(static relay => relay.Url)) };
        return new InstanceBuilder(this, _cluster, store, node, links).Build();
    }
}
