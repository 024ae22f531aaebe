using System.Net;
using System.Net.Sockets;
using ActorEtcd.Host.Client.Dialing;

namespace ActorEtcd.TestKit;

/// <summary>A loopback port that forwards a client-only instance's connections to one member, with the faults of their link.</summary>
internal sealed class ClientRelay : IDisposable
{
    private readonly TcpListener _listener = new(IPAddress.Loopback, 0);
    private readonly CancellationTokenSource _stopping = new();
    private readonly MemberLinks _links;
    private readonly MemberId _client;
    private readonly MemberId _member;
    private readonly EndPoint _target;

    public ClientRelay(MemberLinks links, MemberId client, MemberId member, string memberUrl)
    {
        (_links, _client, _member, _target) = (links, client, member, PeerUrl.Parse(memberUrl)!.Value.Resolve().Single());
        _listener.Start();
        Url = $"http://{_listener.LocalEndpoint}";
        _ = AcceptAsync(_stopping.Token);
    }

    public string Url { get; }

    /// <summary>Closes the port and its connections, as the client's exit would.</summary>
    public void Dispose()
    {
        _stopping.Cancel();
        _listener.Dispose();
        _stopping.Dispose();
    }

    private async Task AcceptAsync(CancellationToken stopping)
    {
        while (!stopping.IsCancellationRequested)
        {
            try
            {
                _ = ServeAsync(await _listener.AcceptSocketAsync(stopping).ConfigureAwait(false), stopping);
            }
            catch (Exception failure) when (failure is SocketException or OperationCanceledException or InvalidOperationException)
            {
                // The client gave up before it was accepted, or the relay has stopped.
            }
        }
    }

    private async Task ServeAsync(Socket accepted, CancellationToken stopping)
    {
        using var client = accepted;
        using var member = new Socket(_target.AddressFamily, SocketType.Stream, ProtocolType.Unspecified);
        var connection = new Connection((_client, _member));
        using var stop = stopping.Register(connection.End);
        using var ended = new CancellationTokenSource();
        _links.Opened(connection);
        try
        {
            client.NoDelay = true;
            await member.ConnectAsync(_target, stopping).ConfigureAwait(false);
            Task[] pumps = [PumpAsync(client, member, _client, _member, ended.Token), PumpAsync(member, client, _member, _client, ended.Token)];
            await Task.WhenAny([.. pumps, connection.Ended]).ConfigureAwait(false);
            await ended.CancelAsync().ConfigureAwait(false);
            await Task.WhenAll(pumps).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
        catch (Exception failure) when (failure is SocketException or OperationCanceledException)
        {
            // The member is down, which the client learns from the closed connection.
        }
        finally
        {
            _links.Closed(connection);
        }
    }

    // A partition holds back bytes and the end of the stream alike. A kill closes the connection.
    private async Task PumpAsync(Socket source, Socket target, MemberId from, MemberId to, CancellationToken ended)
    {
        var buffer = new byte[64 * 1024];
        while (true)
        {
            var count = await source.ReceiveAsync(buffer, ended).ConfigureAwait(false);
            var received = TimeProvider.System.GetTimestamp();
            while (true)
            {
                var changed = _links.Changed;
                if (_links.IsSilent(from) || _links.IsSilent(to))
                {
                    return;
                }

                var transfer = _links.BytesPerSecondOf(from, to) is > 0 and var rate ? TimeSpan.FromSeconds((double)count / rate) : TimeSpan.Zero;
                var left = _links.DelayOf(from, to) + transfer - TimeProvider.System.GetElapsedTime(received);
                if (left <= TimeSpan.Zero)
                {
                    break;
                }

                await changed.WaitAsync(left ?? Timeout.InfiniteTimeSpan, ended).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                ended.ThrowIfCancellationRequested();
            }

            if (count == 0)
            {
                return;
            }

            await target.SendAsync(buffer.AsMemory(0, count), ended).ConfigureAwait(false);
        }
    }

    private sealed class Connection((MemberId One, MemberId Other) ends) : ILinkConnection
    {
        private readonly TaskCompletionSource _ended = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public (MemberId One, MemberId Other) Ends => ends;

        public Task Ended => _ended.Task;

        public void End() => _ended.TrySetResult();
    }
}
