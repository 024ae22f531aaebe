using System.Buffers;
using System.IO.Pipelines;
using System.Net;
using System.Net.Sockets;
using ActorEtcd.Host.Server.Net.Polling;
using ActorEtcd.Specs.Support;
using Microsoft.Extensions.Logging.Abstractions;
using Xunit;

namespace ActorEtcd.Specs.Host.Server.Net.Polling;

public sealed class PolledConnectionSpec : IDisposable
{
    private static readonly TimeSpan WaitTimeout = TimeSpan.FromSeconds(60);

    private readonly SocketPoller _poller = new();
    private readonly KestrelPipes _pipes = new(MemoryPool<byte>.Shared, NullLogger.Instance);
    private readonly List<Socket> _sockets = [];

    public void Dispose()
    {
        _sockets.ForEach(static socket => socket.Dispose());
        _pipes.Dispose();
    }

    [LinuxFact("epoll")]
    public async Task Clients_are_served_by_the_pool_while_others_hold_all_threads_that_may_serve()
    {
        var released = new TaskCompletionSource();
        try
        {
            for (int holders = 0; holders < SocketPoller.ServingMax + 2; holders++)
            {
                var (client, server) = Connect();
                bool mayHold = holders < SocketPoller.ServingMax;
                var isOnPool = new TaskCompletionSource<bool>(TaskCreationOptions.RunContinuationsAsynchronously);
                _ = HoldAsync(server, isOnPool, mayHold ? released.Task : Task.CompletedTask);
                await client.SendAsync(new byte[1]);
                Assert.Equal(!mayHold, await isOnPool.Task.WaitAsync(WaitTimeout));
            }
        }
        finally
        {
            released.SetResult();
        }
    }

    [LinuxFact("epoll")]
    public async Task Bytes_of_many_clients_arrive_whole_and_in_order()
    {
        byte[] sent = [.. Enumerable.Range(0, 300_000).Select(static at => (byte)(at % 251))];
        await Task.WhenAll(Enumerable.Range(1, 20).Select(async number =>
        {
            var (client, server) = Connect();
            Task<byte[]> received = ReadAllAsync(server);
            foreach (byte[] piece in sent.Chunk(number * 512))
            {
                await client.SendAsync(piece);
            }

            client.Shutdown(SocketShutdown.Send);
            Assert.Equal(sent, await received);
        })).WaitAsync(WaitTimeout);
    }

    [LinuxFact("epoll")]
    public async Task Close_ends_the_wait_for_bytes_and_what_was_sent_arrives()
    {
        var (client, server) = Connect();
        Task<byte[]> received = ReadAllAsync(server);
        await server.SendAsync(new byte[3]);

        server.Close();

        Assert.Empty(await received.WaitAsync(WaitTimeout));
        await server.DisposeAsync();
        Assert.Equal((3, 0), (await client.ReceiveAsync(new byte[9]), await client.ReceiveAsync(new byte[9])));
    }

    [LinuxFact("epoll")]
    public async Task Abort_ends_a_read_and_a_send_that_the_client_does_not_take()
    {
        var (_, server) = Connect();
        Task<byte[]> received = ReadAllAsync(server);
        Task sent = server.SendAsync(new byte[64 << 20]).AsTask();

        server.Abort();

        Assert.Empty(await received.WaitAsync(WaitTimeout));
        await Assert.ThrowsAsync<SocketException>(() => sent.WaitAsync(WaitTimeout));
    }

    [LinuxFact("epoll")]
    public async Task Reset_by_the_client_fails_the_read()
    {
        var (client, server) = Connect();
        Task<byte[]> received = ReadAllAsync(server);

        client.Close(timeout: 0);

        await Assert.ThrowsAsync<SocketException>(() => received.WaitAsync(WaitTimeout));
    }

    [LinuxFact("epoll")]
    public async Task Transport_for_tls_loses_no_byte_to_reads_that_are_cancelled()
    {
        byte[] sent = [.. Enumerable.Range(0, 100_000).Select(static at => (byte)(at % 251))];
        var (client, server) = Connect();
        server.PrepareForTls();
        PipeReader input = server.Transport.Input;
        List<byte> received = [];
        foreach (byte[] piece in sent.Chunk(100))
        {
            Task<ReadResult> silent = input.ReadAsync().AsTask();
            input.CancelPendingRead();
            Assert.True((await silent.WaitAsync(WaitTimeout)).IsCanceled);

            // This cancellation races with the bytes.
            await client.SendAsync(piece);
            Task<ReadResult> read = input.ReadAsync().AsTask();
            input.CancelPendingRead();
            for (int wanted = received.Count + piece.Length; received.Count < wanted;)
            {
                ReadOnlySequence<byte> bytes = (await read.WaitAsync(WaitTimeout)).Buffer;
                received.AddRange(bytes.ToArray());
                input.AdvanceTo(bytes.End);
                read = received.Count < wanted ? input.ReadAsync().AsTask() : read;
            }
        }

        Assert.Equal(sent, received);
    }

    private static async Task HoldAsync(PolledConnection server, TaskCompletionSource<bool> isOnPool, Task until)
    {
        await server.ReceiveAsync(new byte[2]).ConfigureAwait(false);
        isOnPool.SetResult(Thread.CurrentThread.IsThreadPoolThread);
        until.Wait();
    }

    private static async Task<byte[]> ReadAllAsync(PolledConnection server)
    {
        List<byte> all = [];
        byte[] buffer = new byte[4096];
        while (await server.ReceiveAsync(buffer).ConfigureAwait(false) is > 0 and var count)
        {
            all.AddRange(buffer.AsSpan(0, count));
        }

        return [.. all];
    }

    private (Socket Client, PolledConnection Server) Connect()
    {
        _poller.Start();
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        var client = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        client.Connect(listener.LocalEndpoint);
        _sockets.AddRange(client, listener.AcceptSocket());
        return (client, new PolledConnection(_sockets[^1], _poller, _pipes));
    }
}
