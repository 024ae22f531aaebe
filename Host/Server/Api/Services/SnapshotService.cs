using System.Security.Cryptography;
using ActorEtcd.Client;
using ActorEtcd.Host.Member.Routes;
using ActorEtcd.Host.Protos.Etcdserverpb;
using ActorEtcd.Host.Server.Api.Auth;
using ActorEtcd.Host.Server.Api.Grpc;
using ActorEtcd.Persistence.Bbolt;
using ActorEtcd.Requests;
using ActorEtcd.Store;
using Google.Protobuf;

namespace ActorEtcd.Host.Server.Api.Services;

/// <summary>
/// <c>Maintenance.Snapshot</c>: streams the state as an etcd database, followed by its SHA-256. It reads an immutable view, so it
/// blocks no writer, and is paced by the client. It buffers 1 MiB and the branch pages, under 1% of the file.
/// </summary>
internal sealed class SnapshotService(EtcdNode node, StorageMetrics storage, string version)
{
    /// <summary>Bytes of the database in one message (etcd: <c>snapshotSendBufferSize</c>).</summary>
    private const int ChunkBytes = 32 * 1024;

    /// <summary>Bytes written to the connection before a flush waits for the client.</summary>
    private const long FlushBytes = 64 * 1024;

    /// <summary>Yield the thread after this many bytes, in case the client never applies backpressure.</summary>
    private const long TurnBytes = 1024 * 1024;

    /// <summary>Covers the branch pages, and limits the snapshots in progress to a few for each 256 MiB of heap.</summary>
    private const long ReservedBytes = 4 * 1024 * 1024;

    private readonly UserShares _planning = new("snapshots in progress", 1);
    private readonly ResponseHeaders _headers = new(node);
    private readonly Version _version = Version.Parse(version);

    public TimeProvider Time { get; init; } = TimeProvider.System;

    public void Register(GrpcMethodTable table)
        => table.ServerStream(Rpcs.Snapshot, SnapshotRequest.Parser, ServeAsync);

    private async ValueTask ServeAsync(SnapshotRequest request, GrpcCall call)
    {
        try
        {
            await storage.MeasureSnapshotAsync(() => SendAsync(call));
        }
        catch (SegmentCorruptedException corruption)
        {
            node.RequestRepair(corruption);
            throw;
        }
    }

    private async Task SendAsync(GrpcCall call)
    {
        node.RefuseWhileLoading();
        var cancellation = call.CancellationToken;
        var grant = await node.GrantAdminAsync(CallCredentials.Of(call));
        call.Reserve(ReservedBytes);
        await CatchUpAsync(cancellation);
        long[] segments = [];
        var database = await _planning.RunInTurnAsync(node.TenantOf(CallCredentials.Of(call)), call, async () =>
        {
            var state = await node.CaptureStateAsync();
            segments = state.View.SegmentIds;

            // May read the whole store without a pause, which threads that serve requests should not do.
            return await Task.Factory.StartNew(
                () => BboltWriter.Plan(EtcdExport.Buckets(state, _version, cancellation), cancellation),
                cancellation,
                TaskCreationOptions.LongRunning,
                TaskScheduler.Default);
        });
        await using var space = new SnapshotSpaceGuard(node, call, segments, Time);
        var storageVersion = EtcdExport.StorageVersion(_version).ToString(3);
        await using var sending = new Sending(call, _headers, database.Length, storageVersion);
        foreach (var block in database.Blocks(cancellation))
        {
            Refusals.Enforce(grant);
            if (space.MustEnd)
            {
                throw new EtcdException(EtcdError.NoSpace);
            }

            if (!await sending.AddAsync(block))
            {
                return;
            }
        }

        await sending.CompleteAsync();
    }

    /// <summary>
    /// Waits for the writes that any member has acknowledged, which even the leader may not have applied yet. Without a
    /// quorum the member's own state is all that can be saved, so a failure is ignored.
    /// </summary>
    private async Task CatchUpAsync(CancellationToken cancellation)
    {
        Task barrier = node.LinearizeAsync(isReserved: true).AsTask().Observed();
        while (!barrier.IsCompleted && node.ExpectsLeader)
        {
            await barrier.WaitAsync(node.Settings.Raft.HeartbeatInterval, cancellation)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            cancellation.ThrowIfCancellationRequested();
        }
    }

    /// <summary>
    /// Hashes one buffer while the other is filled and sent. Without SHA instructions, the hash takes as long as all
    /// other work of a snapshot.
    /// </summary>
    private sealed class BackgroundHash : IAsyncDisposable
    {
        private const int BufferBytes = 16 * ChunkBytes;

        private readonly IncrementalHash _hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        private byte[] _filling = new byte[BufferBytes];
        private byte[] _hashed = new byte[BufferBytes];
        private Task _hashing = Task.CompletedTask;
        private int _length;

        /// <summary>Where the next chunk goes. Only the last may be short.</summary>
        public Memory<byte> Free => _filling.AsMemory(_length);

        public async ValueTask AdvanceAsync(int count)
        {
            _length += count;
            if (_length == BufferBytes)
            {
                await _hashing;
                (_filling, _hashed, _length) = (_hashed, _filling, 0);
                _hashing = Task.Run(() => _hash.AppendData(_hashed));
            }
        }

        public async ValueTask<byte[]> CompleteAsync()
        {
            await _hashing;
            _hash.AppendData(_filling, 0, _length);
            return _hash.GetHashAndReset();
        }

        public async ValueTask DisposeAsync()
        {
            await _hashing;
            _hash.Dispose();
        }
    }

    /// <summary>Cuts the database into messages.</summary>
    private sealed class Sending(GrpcCall call, ResponseHeaders headers, long length, string storageVersion)
        : IAsyncDisposable
    {
        private readonly BackgroundHash _hash = new();
        private int _filled;
        private long _sent;

        /// <summary>Returns false if the client disconnected.</summary>
        public async ValueTask<bool> AddAsync(ReadOnlyMemory<byte> block)
        {
            var rest = block;
            while (!rest.IsEmpty)
            {
                var count = Math.Min(rest.Length, ChunkBytes - _filled);
                rest[..count].CopyTo(_hash.Free[_filled..]);
                rest = rest[count..];
                _filled += count;
                if (_filled == ChunkBytes && !await SendAsync())
                {
                    return false;
                }
            }

            return true;
        }

        public async ValueTask CompleteAsync()
        {
            if (_filled > 0 && !await SendAsync())
            {
                return;
            }

            Invariant.Check(_sent == length, $"sent a database of {_sent} bytes, expected {length}");
            var hash = await _hash.CompleteAsync();
            call.Respond(Message(hash, remaining: 0));
            await call.FlushAsync();
        }

        public ValueTask DisposeAsync() => _hash.DisposeAsync();

        private async ValueTask<bool> SendAsync()
        {
            var before = _sent;
            _sent += _filled;
            call.Respond(Message(_hash.Free[.._filled], length - _sent));
            await _hash.AdvanceAsync(_filled);
            _filled = 0;
            if (call.UnflushedBytes >= FlushBytes && !await call.FlushAsync())
            {
                return false;
            }

            if (before / TurnBytes != _sent / TurnBytes)
            {
                await Task.Yield();
            }

            return true;
        }

        // The bytes are written before the call returns, so the chunk can be filled again.
        private SnapshotResponse Message(ReadOnlyMemory<byte> blob, long remaining) => new()
        {
            // As in etcd, it has no revision, which could be taken for the snapshot's.
            Header = headers.OptionalMessage(revision: 0),
            RemainingBytes = (ulong)remaining,
            Blob = UnsafeByteOperations.UnsafeWrap(blob),
            Version = storageVersion,
        };
    }
}
