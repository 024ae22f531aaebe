using System.Diagnostics;
using System.Security.Cryptography;
using ActorEtcd.Host.Client.GrpcClient;
using ActorEtcd.Host.Protos.Etcdserverpb;
using ActorEtcd.Specs.Host.Support;
using ActorEtcd.Specs.Processes.Support;
using ActorEtcd.Specs.Support;
using Google.Protobuf;

namespace ActorEtcd.Specs.Processes.Chaos.Matrix;

/// <summary>The rows of the fault matrix. Each acts from outside, in the same way on ActorEtcd and on etcd.</summary>
/// <param name="name">The kind of fault, after <c>leader-</c> or <c>follower-</c> if it hits one member.</param>
/// <param name="pair">Null unless the cluster has an arbiter.</param>
internal sealed class MatrixFaults(ChaosCluster cluster, ChaosLog log, string name, PairFaults? pair) : IAsyncDisposable
{
    /// <summary>Longer than any session's TTL.</summary>
    public static readonly TimeSpan Length = TimeSpan.FromSeconds(12);

    // A throttled link stands in for a large store: catching up takes about as long as the other faults last.
    private const int BacklogValues = 96;
    private const int BacklogValueBytes = 256 * 1024;
    private const int CatchUpBytesPerSecond = 2 * 1024 * 1024;

    private readonly int _role = name.StartsWith("follower-", StringComparison.Ordinal) ? 1 : 0;
    private readonly string _kind = name.Split('-', 2) is ["leader" or "follower", var kind] ? kind : name;
    private readonly List<ChildProcess> _tracers = [];
    private int _leader;

    public bool IsBehindNginx { get; init; }

    /// <summary>The members, beginning with the leader from before the fault.</summary>
    public IEnumerable<MemberProcess> ByRole => cluster.Members.Skip(_leader).Concat(cluster.Members.Take(_leader));

    private int Place => (_leader + _role) % cluster.Members.Count;

    private MemberProcess Target => cluster.Members[Place];

    /// <summary>Sets up what the fault needs before the load begins.</summary>
    public async Task PrepareAsync()
    {
        await (pair?.PrepareAsync() ?? Task.CompletedTask);
        await Poll.UntilAsync("a leader", ChaosCluster.ReadyWithin, async () =>
        {
            _leader = await cluster.LeaderAsync() ?? -1;
            return _leader >= 0;
        });
        switch (_kind)
        {
            case "catch-up":
                await Target.TerminateAsync();
                await WriteBacklogAsync();
                break;
            case "replace":
                await WriteBacklogAsync();
                break;
            case "slow-disk-bare-quorum":
                await Task.WhenAll(ByRole.TakeLast(cluster.Members.Count / 2).Select(one => one.TerminateAsync()));
                break;
        }
    }

    /// <summary>Completes when the fault has lasted long enough.</summary>
    public Task InjectAsync() => Task.WhenAll(Task.Delay(Length), CheckPairAsync(), _kind switch
    {
        "none" => Task.CompletedTask,
        "kill" => Target.KillAsync(),
        "stop" => Target.TerminateAsync(),
        "freeze" => FreezeAsync(),
        "pause" => PauseMachineAsync(),
        "isolate" => ChangeLinks(Target, ByRole, static link => link.Block()),
        "cut-link" => ChangeLinks(Target, ByRole.TakeLast(1), static link => link.Block()),
        "packet-loss" => ChangeLinks(Target, ByRole, static link => link.LossPercent = 20),
        "slow-disk" => DelayFsyncsAsync(Target, "500ms"),
        "hung-disk" => DelayFsyncsAsync(Target, "600s"),
        "full-disk" => TraceAsync(Target, "pwrite64,pwritev,fallocate", "error=ENOSPC"),
        "catch-up" => CatchUp(),
        "replace" => ReplaceAsync(),
        "rolling-restart" => RestartEachAsync(),
        "stalls" => StallAsync(),
        "kill-on-slow-disks" => Task.WhenAll(KillOnSlowDisksAsync(), Task.Delay(2.5 * Length)),
        "slow-disk-bare-quorum" => Task.WhenAll(DelayFsyncsAsync(Target, "2200ms"), Task.Delay(2.5 * Length)),
        _ when pair is not null => pair.InjectAsync(_kind, Place),
        _ => throw new InvalidOperationException($"unknown fault '{name}'; run.py lists the faults"),
    });

    /// <summary>Ends the fault, starts the members that have exited, and waits until all serve.</summary>
    public async Task HealAsync()
    {
        foreach (ChildProcess tracer in _tracers)
        {
            await (tracer.IsRunning ? tracer.EndAsync() : tracer.ExitCodeAsync());
            if (!tracer.Errors.Any(static line => line.StartsWith("[pid", StringComparison.Ordinal)))
            {
                throw new InvalidOperationException($"the disk fault hit no system call:\n{tracer.Log}");
            }
        }

        cluster.HealAll();
        await Task.WhenAll(cluster.StartAllAsync(), HealPairAsync());
    }

    public async ValueTask DisposeAsync()
    {
        foreach (ChildProcess tracer in _tracers)
        {
            await tracer.DisposeAsync();
        }
    }

    private Task CheckPairAsync() => pair?.CheckAsync(_kind) ?? Task.CompletedTask;

    private Task HealPairAsync() => pair?.HealAsync() ?? Task.CompletedTask;

    private async Task WriteBacklogAsync()
    {
        await using EtcdChannel channel = await ByRole.First().ConnectAsync();
        for (int n = 0; n < BacklogValues; n++)
        {
            await channel.UntilDoneAsync(EtcdMethods.Put, new PutRequest
            {
                Key = ByteString.CopyFromUtf8($"backlog/{n}"),
                Value = ByteString.CopyFrom(RandomNumberGenerator.GetBytes(BacklogValueBytes)),
            });
        }
    }

    private async Task FreezeAsync()
    {
        Target.Pause();
        await Task.Delay(Length);
        Target.Resume();
    }

    /// <summary>As in a live migration. The peers' TCP backs off, so they stay silent for a while afterwards.</summary>
    private async Task PauseMachineAsync()
    {
        foreach (double seconds in new[] { 2.2, 4.2, 2.2 })
        {
            await ChangeLinks(Target, ByRole, static link => link.LossPercent = 100);
            Target.Pause();
            await Task.Delay(TimeSpan.FromSeconds(seconds));
            Target.Resume();

            // The proxies accept every connection, whereas a lost SYN is repeated only after a second.
            await Task.Delay(TimeSpan.FromSeconds(0.8));
            cluster.Links.HealAll();
            await Task.Delay(TimeSpan.FromSeconds(4));
        }
    }

    private Task ChangeLinks(MemberProcess member, IEnumerable<MemberProcess> peers, Action<TcpLink> change)
    {
        foreach (MemberProcess peer in peers.Where(peer => peer != member))
        {
            change(cluster.Links.Between(member.Settings.Name, peer.Settings.Name));
            change(cluster.Links.Between(peer.Settings.Name, member.Settings.Name));
        }

        return Task.CompletedTask;
    }

    /// <summary>Each stall outlasts the short deadline, but not the election timeout.</summary>
    private async Task StallAsync()
    {
        for (long start = Stopwatch.GetTimestamp(); Stopwatch.GetElapsedTime(start) < Length;)
        {
            await Task.WhenAll(ByRole.Select(member => ChangeLinks(member, ByRole, static link => link.Block())));
            await Task.Delay(TimeSpan.FromMilliseconds(600));
            cluster.Links.HealAll();
            await Task.Delay(TimeSpan.FromMilliseconds(200));
        }
    }

    private Task CatchUp()
    {
        cluster.Links.Throttle(CatchUpBytesPerSecond);
        cluster.Start(Place);
        return Task.CompletedTask;
    }

    private async Task ReplaceAsync()
    {
        MemberProcess old = Target;
        cluster.Links.Throttle(CatchUpBytesPerSecond);
        using var timeout = new CancellationTokenSource(ChaosCluster.ReadyWithin);
        Task replacing = new MemberReplacement(cluster, log).ReplaceAsync(Place, timeout.Token);

        // Over a throttled link, etcd does not always catch up.
        await replacing.WaitAsync(2 * Length).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        cluster.Links.HealAll();
        await replacing;
        if (Target == old)
        {
            throw new InvalidOperationException($"the removal of {old.Settings.Name} was refused");
        }
    }

    private async Task RestartEachAsync()
    {
        foreach (MemberProcess member in ByRole)
        {
            await member.TerminateAsync();
            await member.StartAndWaitAsync();
            await HealPairAsync();

            // Clients reconnect after a back-off. The manual asks for the time in which nginx takes a member back.
            await Task.Delay(TimeSpan.FromSeconds(IsBehindNginx ? 10 : 3));
        }
    }

    private async Task KillOnSlowDisksAsync()
    {
        await Task.WhenAll(ByRole.Skip(1).Select(member => DelayFsyncsAsync(member, "1050ms")));
        await Target.KillAsync();
    }

    private Task DelayFsyncsAsync(MemberProcess member, string delay) =>
        TraceAsync(member, "fsync,fdatasync", $"delay_enter={delay}");

    /// <summary>etcd bypasses libc, so the disk fault library cannot reach it.</summary>
    private Task TraceAsync(MemberProcess member, string calls, string effect)
    {
        var tracer = new ChildProcess(
            new ProcessStartInfo("strace"),
            ["-f", $"-p{member.ProcessId}", "--signal=none", $"--trace={calls}", $"--inject={calls}:{effect}"]);
        _tracers.Add(tracer);
        return tracer.WaitForLineAsync("attached");
    }
}
