using System.Diagnostics;
using ActorEtcd.Concurrency;
using ActorEtcd.Host.Client.EtcdClient;
using ActorEtcd.Host.Client.GrpcClient;
using ActorEtcd.Host.Protos.Etcdserverpb;
using ActorEtcd.Specs.Processes.Chaos.Faults;
using ActorEtcd.Specs.Processes.Support;
using ActorEtcd.Specs.Support;
using Google.Protobuf;

namespace ActorEtcd.Specs.Processes.Chaos;

/// <summary>
/// Clients that compete for a lock with the product's <see cref="Session"/> and <see cref="KeyQueue"/>. A hold is logged for as long as
/// the session claimed to be active. Some holders are partitioned and hold on until their session ends.
/// </summary>
internal sealed class SessionHolders : IAsyncDisposable
{
    private const int Holders = 3;
    private const int FirstClient = 90;
    private const string Lock = "queue/0";
    private const string Guarded = "guarded/queue";

    private static readonly TimeSpan Ttl = TimeSpan.FromSeconds(3);
    private static readonly TimeSpan CheckInterval = TimeSpan.FromMilliseconds(10);

    private readonly IReadOnlyList<MemberProcess> _members;
    private readonly ClientTls? _tls;
    private readonly ChaosLog _log;
    private readonly TimeProvider _clock;
    private readonly CancellationTokenSource _stop = new();
    private readonly Task[] _holders;
    private int _holds;

    /// <param name="clock">The holders' clock. A slow one plants a fault: they notice the loss too late.</param>
    public SessionHolders(IReadOnlyList<MemberProcess> members, ClientTls? tls, ChaosLog log, int seed, TimeProvider? clock = null)
    {
        _members = members;
        _tls = tls;
        _log = log;
        _clock = clock ?? TimeProvider.System;
        _holders = [.. Enumerable.Range(0, Holders).Select(n => CompeteAsync(FirstClient + n, new Random(seed + 900 + n)))];
    }

    /// <summary>Waits for further acquisitions, so that the checks cannot pass on an empty history.</summary>
    public Task UntilHeldAgainAsync(int times = 1)
    {
        int target = Volatile.Read(ref _holds) + times;
        return Poll.UntilAsync("the lock to be acquired again", ChaosCluster.ReadyWithin, () => Task.FromResult(Volatile.Read(ref _holds) >= target));
    }

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        await Task.WhenAll(_holders);
        _stop.Dispose();
    }

    private async Task CompeteAsync(int number, Random random)
    {
        await using var writer = new ChaosClient(_members, _log, number);
        while (!_stop.IsCancellationRequested)
        {
            TcpProxy[] links = [.. Enumerable.Range(0, _members.Count).Select(place => new TcpProxy(_members[place].Settings.ClientPort))];
            random.Shuffle(links);
            try
            {
                await HoldOnceAsync(writer, links, random);
            }
            catch (Exception failure) when (failure is ClientRpcException or OperationCanceledException)
            {
                _log.Error(failure);
                await Pauses.OrStopAsync(Delays.Retry, _stop.Token);
            }
            finally
            {
                Array.ForEach(links, static link => link.Dispose());
            }
        }
    }

    private async Task HoldOnceAsync(ChaosClient writer, TcpProxy[] links, Random random)
    {
        await using var client = await ClusterClient.OpenAsync(
            new ClusterClientOptions { Endpoints = [.. links.Select(static link => ClientEndpoint.Parse($"127.0.0.1:{link.Port}"))], Tls = _tls });
        var store = new RemoteStore(client);
        var queue = new KeyQueue(store, Lock);
        await using var session = await Session.OpenAsync(store, Ttl, new SessionOptions(_clock) { Stopping = _stop.Token }, _stop.Token);
        long askedAt = Stopwatch.GetTimestamp();
        _log.Add(new Write(writer.Number, KeyQueue.KeyOf(Lock, session.Lease).ToString(), "queued", 0, null, askedAt, askedAt, 0));
        Claim? claim = await queue.AcquireAsync(session, "queued", _stop.Token);
        long heldFrom = Stopwatch.GetTimestamp();
        _log.Count("session lock", claim == null ? Outcome.Failed : Outcome.Acknowledged);
        if (claim == null || !session.IsActive)
        {
            return;
        }

        // The first of every five holders is partitioned. The third holds for longer than the TTL, so it depends on renewals.
        int turn = Interlocked.Increment(ref _holds) % 5;
        TimeSpan length = turn switch { 1 => TimeSpan.MaxValue, 3 => Ttl * 1.2, _ => TimeSpan.FromMilliseconds(random.Next(100)) };
        Array.ForEach(turn == 1 ? links : [], static link => link.Cut());
        Task writing = WriteGuardedAsync(writer, claim, random);
        long heldUntil = heldFrom;
        for (long now = heldFrom; session.IsActive && Stopwatch.GetElapsedTime(heldFrom) < length; now = Stopwatch.GetTimestamp())
        {
            heldUntil = now;
            await Pauses.OrStopAsync(CheckInterval, _stop.Token);
        }

        _log.Holds.Enqueue(new LockHold(Lock, writer.Number, claim.FencingRevision, askedAt, heldFrom, heldUntil));
        await session.DisposeAsync();
        await writing;

        // A former holder's write, as after a pause: it must not follow a successor's.
        await WriteGuardedAsync(writer, claim, random);
    }

    private async Task WriteGuardedAsync(ChaosClient client, Claim claim, Random random)
    {
        long start = Stopwatch.GetTimestamp();
        string value = $"{claim.FencingRevision}:{start}";
        CallResult<TxnResponse> result = await client.AskAsync("guarded write", client.Any(random), EtcdMethods.Txn, new TxnRequest
        {
            Compare = { ChaosClient.ModRevisionIs(claim.Key.ToString(), claim.FencingRevision) },
            Success = { new RequestOp { RequestPut = new PutRequest { Key = ByteString.CopyFromUtf8(Guarded), Value = ByteString.CopyFromUtf8(value) } } },
        });
        if (result.Value is { Succeeded: true } || result.Outcome == Outcome.Unknown)
        {
            _log.Add(new Write(client.Number, Guarded, value, -1, null, start, Stopwatch.GetTimestamp(), result.Value?.Header.Revision ?? 0));
        }
    }
}
