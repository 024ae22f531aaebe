using System.Net;
using System.Net.Sockets;

namespace ActorEtcd.Specs.Processes.Host.Server.Dashboard;

/// <summary>Calls a dashboard as its pages do, and remembers from which addresses.</summary>
internal sealed class DashboardClient : IDisposable
{
    private readonly HttpClient _http;

    public DashboardClient(string address)
    {
        _http = new HttpClient(new SocketsHttpHandler { UseProxy = false, ConnectCallback = ConnectAsync })
        {
            BaseAddress = new Uri($"http://{address}/dashboard/"),
            DefaultRequestHeaders = { { "Dashboard-Request", "1" } },
        };
    }

    /// <summary>The local addresses of its connections so far.</summary>
    public List<string> Addresses { get; } = [];

    public async Task<(int Status, string Body)> PostAsync(string path, string? token, string body = "{}")
    {
        using var request = new HttpRequestMessage(HttpMethod.Post, new Uri(path, UriKind.Relative)) { Content = new StringContent(body) };
        if (token is not null)
        {
            request.Headers.TryAddWithoutValidation("Authorization", token);
        }

        using var response = await _http.SendAsync(request);
        return ((int)response.StatusCode, await response.Content.ReadAsStringAsync());
    }

    public Task<byte[]> GetAsync(string path) => _http.GetByteArrayAsync(new Uri(path, UriKind.Relative));

    public void Dispose() => _http.Dispose();

    private async ValueTask<Stream> ConnectAsync(SocketsHttpConnectionContext context, CancellationToken cancellationToken)
    {
        var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        try
        {
            await socket.ConnectAsync(IPAddress.Loopback, context.DnsEndPoint.Port, cancellationToken);
            Addresses.Add(socket.LocalEndPoint!.ToString()!);
            return new NetworkStream(socket, ownsSocket: true);
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }
}
