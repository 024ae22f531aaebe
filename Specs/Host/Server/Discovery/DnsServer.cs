using System.Buffers.Binary;
using System.Net;
using System.Net.Sockets;
using System.Text;

namespace ActorEtcd.Specs.Host.Server.Discovery;

/// <summary>A loopback DNS server for SRV records. It can truncate UDP responses to force TCP, or fail every query.</summary>
internal sealed class DnsServer : IDisposable
{
    private const ushort Srv = 33;
    private const byte NoSuchName = 3;

    private readonly UdpClient _udp;
    private readonly TcpListener _tcp;
    private readonly bool _truncates;
    private readonly byte _error;
    private readonly HashSet<string> _asked = [];
    private readonly Dictionary<string, (string Target, int Port)[]> _records;

    public DnsServer(Dictionary<string, (string Target, int Port)[]> records, bool truncates = false, byte error = 0)
    {
        _error = error;
        _records = records;
        _truncates = truncates;
        (_udp, _tcp) = Bind();
        _ = ServeUdpAsync();
        _ = ServeTcpAsync();
    }

    public IPEndPoint EndPoint => (IPEndPoint)_udp.Client.LocalEndPoint!;

    public string Address => EndPoint.ToString();

    public bool IsRequested => _asked.Count > 0;

    /// <summary>Whether each response is preceded by a stray response to a different query.</summary>
    public bool SendsStrays { get; init; } = true;

    public int AskedByTcp { get; private set; }

    public void Dispose()
    {
        _udp.Dispose();
        _tcp.Dispose();
    }

    /// <summary>Binds UDP and TCP to the same port; a free UDP port may be in use for TCP.</summary>
    private static (UdpClient Udp, TcpListener Tcp) Bind()
    {
        while (true)
        {
            var udp = new UdpClient(new IPEndPoint(IPAddress.Loopback, 0));
            var tcp = new TcpListener((IPEndPoint)udp.Client.LocalEndPoint!);
            try
            {
                tcp.Start();
                return (udp, tcp);
            }
            catch (SocketException taken) when (taken.SocketErrorCode == SocketError.AddressAlreadyInUse)
            {
                udp.Dispose();
                tcp.Dispose();
            }
        }
    }

    private async Task ServeUdpAsync()
    {
        try
        {
            while (true)
            {
                UdpReceiveResult query = await _udp.ReceiveAsync();
                byte[] response = Respond(query.Buffer, _truncates);

                if (_asked.Add(NameOf(query.Buffer).Name) && SendsStrays)
                {
                    byte[] stray = [.. response];
                    stray[0] ^= 0xff;
                    await _udp.SendAsync(stray, query.RemoteEndPoint);
                }

                await _udp.SendAsync(response, query.RemoteEndPoint);
            }
        }
        catch (Exception ended) when (ended is ObjectDisposedException or SocketException)
        {
            // The spec is over.
        }
    }

    private async Task ServeTcpAsync()
    {
        try
        {
            while (true)
            {
                using TcpClient client = await _tcp.AcceptTcpClientAsync();
                AskedByTcp++;
                NetworkStream stream = client.GetStream();
                byte[] length = new byte[2];
                await stream.ReadExactlyAsync(length);
                byte[] query = new byte[BinaryPrimitives.ReadUInt16BigEndian(length)];
                await stream.ReadExactlyAsync(query);
                byte[] response = Respond(query, truncates: false);
                await stream.WriteAsync((byte[])[(byte)(response.Length >> 8), (byte)response.Length, .. response]);
            }
        }
        catch (Exception ended) when (ended is ObjectDisposedException or SocketException)
        {
            // The spec is over.
        }
    }

    private byte[] Respond(byte[] query, bool truncates)
    {
        var (name, end) = NameOf(query);
        bool known = _records.TryGetValue(name, out var records);
        var response = new List<byte>(query[..(end + 4)]);
        response[2] = (byte)(0x80 | (truncates ? 2 : 0));
        response[3] = _error > 0 ? _error : (byte)(known ? 0 : NoSuchName);
        response[7] = (byte)(truncates ? 0 : records?.Length ?? 0);

        // The query may carry an EDNS record; the response has no additional records.
        response[11] = 0;
        foreach (var (target, port) in truncates ? [] : records ?? [])
        {
            byte[] labels = Labels(target);
            response.AddRange([0xc0, 12, 0, (byte)Srv, 0, 1, 0, 0, 0, 60, 0, (byte)(labels.Length + 6), 0, 10, 0, 5, (byte)(port >> 8), (byte)port]);
            response.AddRange(labels);
        }

        return [.. response];
    }

    private static (string Name, int End) NameOf(byte[] query)
    {
        var labels = new List<string>();
        int at = 12;
        for (; query[at] != 0; at += query[at] + 1)
        {
            labels.Add(Encoding.ASCII.GetString(query, at + 1, query[at]));
        }

        return (string.Join('.', labels), at + 1);
    }

    private static byte[] Labels(string name) =>
        [.. name.Split('.').SelectMany(static label => (byte[])[(byte)label.Length, .. Encoding.ASCII.GetBytes(label)]), 0];
}
