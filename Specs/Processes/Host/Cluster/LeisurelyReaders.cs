using System.Buffers.Binary;
using System.Net;
using System.Net.Http.Headers;
using ActorEtcd.Specs.Processes.Support;
using ActorEtcd.Specs.Support;
using Google.Protobuf;
using RangeRequest = ActorEtcd.Host.Protos.Etcdserverpb.RangeRequest;

namespace ActorEtcd.Specs.Processes.Host.Cluster;

/// <summary>Slow clients that request large ranges concurrently, and only later read and discard the responses.</summary>
internal sealed class LeisurelyReaders(IReadOnlyList<MemberProcess> members) : IAsyncDisposable
{
    private const int PrefixBytes = 5;

    private static readonly TimeSpan Within = TimeSpan.FromSeconds(180);

    private readonly List<HttpClient> _clients = [];
    private readonly List<HttpResponseMessage> _responses = [];

    /// <summary>Sends the given number of requests to each member; returns when all responses have started.</summary>
    public async Task OpenAsync(RangeRequest request, int ofEachMember)
    {
        byte[] body = new byte[PrefixBytes + request.CalculateSize()];
        BinaryPrimitives.WriteInt32BigEndian(body.AsSpan(1), request.CalculateSize());
        request.WriteTo(body.AsSpan(PrefixBytes));
        HttpResponseMessage[] opened = await Task.WhenAll(members.SelectMany(member => Enumerable.Range(0, ofEachMember).Select(_ =>
            Poll.UntilAsync($"a range of {member.Settings.Name} to begin", Within, () => TryOpenAsync(member, body)))));
        _responses.AddRange(opened);
    }

    /// <summary>Reads all responses to the end and returns their total size in bytes.</summary>
    public async Task<long> DrainAsync()
    {
        long[] bytes = await Task.WhenAll(_responses.Select(DrainAsync));
        return bytes.Sum();
    }

    public ValueTask DisposeAsync()
    {
        _responses.ForEach(response => response.Dispose());
        _clients.ForEach(client => client.Dispose());
        return ValueTask.CompletedTask;
    }

    private static async Task<long> DrainAsync(HttpResponseMessage response)
    {
        byte[] buffer = new byte[64 * 1024];
        await using Stream stream = await response.Content.ReadAsStreamAsync();
        long total = 0;
        while (await stream.ReadAsync(buffer) is var read and > 0)
        {
            total += read;
        }

        string status = response.TrailingHeaders.TryGetValues("grpc-status", out var values) ? string.Join(',', values) : "missing";
        return status == "0" ? total : throw new InvalidOperationException($"grpc-status {status} after {total} bytes");
    }

    /// <summary>Returns null if the response headers report a rejection.</summary>
    private async Task<HttpResponseMessage?> TryOpenAsync(MemberProcess member, byte[] body)
    {
        HttpResponseMessage response = await OpenAsync(member, body);
        if (!response.Headers.Contains("grpc-status"))
        {
            return response;
        }

        response.Dispose();
        return null;
    }

    private async Task<HttpResponseMessage> OpenAsync(MemberProcess member, byte[] body)
    {
        var client = new HttpClient { Timeout = TimeSpan.FromMinutes(5) };
        lock (_clients)
        {
            _clients.Add(client);
        }

        var request = new HttpRequestMessage(HttpMethod.Post, $"http://{member.Endpoint}/etcdserverpb.KV/Range")
        {
            Version = HttpVersion.Version20,
            VersionPolicy = HttpVersionPolicy.RequestVersionExact,
            Content = new ByteArrayContent(body),
        };
        request.Content.Headers.ContentType = new MediaTypeHeaderValue("application/grpc");
        request.Headers.TE.Add(new TransferCodingWithQualityHeaderValue("trailers"));
        return await client.SendAsync(request, HttpCompletionOption.ResponseHeadersRead);
    }
}
