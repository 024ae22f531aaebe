using System.Buffers;
using System.Globalization;
using System.Net;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Text.Json;
using ActorEtcd.Host.Client.Dialing;
using ActorEtcd.Host.Client.EtcdClient;
using ActorEtcd.Host.Client.Tls;
using ActorEtcd.Host.Member.Routes;
using ActorEtcd.Members;
using ActorEtcd.Raft.Recovery;

namespace ActorEtcd.Host.Member.Transport;

/// <summary>
/// Queries the members of a running cluster over HTTP at their peer URLs: for their member list, before this member has an actor
/// system (etcd: <c>GetClusterFromRemotePeers</c>), and for their readiness.
/// </summary>
/// <param name="tls">The peer TLS policy; null without TLS.</param>
/// <param name="source">The source address of the connections; null for any.</param>
internal sealed class RunningCluster(IPeerTls? tls, IPAddress? source = null)
{
    private const int ReadinessBytesMax = 64 * 1024;

    /// <summary>The first response; null if no member responds.</summary>
    /// <param name="peerUrls">The URLs to try, in order.</param>
    /// <param name="within">The timeout for each.</param>
    public async Task<PeerMemberList?> AskAsync(IEnumerable<string> peerUrls, TimeSpan within)
    {
        foreach (var url in peerUrls)
        {
            if (await AskOneAsync(url, within, CancellationToken.None).ConfigureAwait(false) is { } response)
            {
                return response;
            }
        }

        return null;
    }

    /// <summary>Asks at all URLs in parallel and returns the responses that arrive in time.</summary>
    public async Task<PeerMemberList[]> AskAllAsync(IEnumerable<string> peerUrls, TimeSpan within, CancellationToken cancellation)
    {
        var responses = await Task.WhenAll(peerUrls.Order(StringComparer.Ordinal).Select(url => AskOneAsync(url, within, cancellation))).ConfigureAwait(false);
        cancellation.ThrowIfCancellationRequested();
        return [.. responses.OfType<PeerMemberList>()];
    }

    /// <summary>Asks a member at all its peer URLs in parallel. A member that gives no valid report in time is not ready.</summary>
    public async Task<MemberReadiness> AskReadinessAsync(ulong clusterId, ActorEtcd.Members.Member member, TimeSpan within)
    {
        var failed = MemberReadiness.NotReady(member.Id, MemberReadiness.Silent);
        await foreach (var attempt in Task.WhenEach(member.PeerUrls.Select(url => ReadinessAtAsync(url, clusterId, member.Id, within))).ConfigureAwait(false))
        {
            var report = await attempt.ConfigureAwait(false);
            if (report?.Problem.StartsWith(MemberReadiness.FailsHandshake, StringComparison.Ordinal) == false)
            {
                return report;
            }

            failed = report ?? failed;
        }

        return failed;
    }

    /// <summary>Tells a member why the one at <paramref name="ownUrl"/> exits, if it listens and understands.</summary>
    public async Task TellExitAsync(PeerUrl peer, string ownUrl, string reason, TimeSpan within)
    {
        var target = $"{HttpRoutes.PeerExit.Path}?{Uri.EscapeDataString(ownUrl)}&{Uri.EscapeDataString(reason)}";
        using var client = ClientFor(peer, within);
        using var response = await client.PostAsync(target, content: null).ConfigureAwait(false);
    }

    private async Task<MemberReadiness?> ReadinessAtAsync(string url, ulong clusterId, MemberId id, TimeSpan within)
    {
        if (PeerUrl.Parse(url) is not { } peer)
        {
            return null;
        }

        try
        {
            using var client = ClientFor(peer, within);
            client.MaxResponseContentBufferSize = ReadinessBytesMax;
            using var response = await client.GetAsync(MemberReadiness.Path).ConfigureAwait(false);
            if (ClusterIdOf(response) != clusterId)
            {
                return null;
            }

            var report = MemberReadiness.Read(await response.EnsureSuccessStatusCode().Content.ReadAsByteArrayAsync().ConfigureAwait(false));
            return report.Id == id.Value ? report : null;
        }
        catch (HttpRequestException failure) when (tls is not null && IsHandshake(failure))
        {
            var reason = tls.ReasonOf(failure.InnerException ?? failure);
            return MemberReadiness.NotReady(id, $"{MemberReadiness.FailsHandshake}: {reason}");
        }
        catch (Exception failure) when (failure is HttpRequestException or OperationCanceledException or JsonException or IOException or UriFormatException)
        {
            return null;
        }
    }

    // In TLS 1.3, the refusal of this member's certificate arrives after the handshake.
    private static bool IsHandshake(HttpRequestException failure)
        => failure.InnerException is AuthenticationException || TlsFailure.IsRefusal(TlsFailure.TextOf(failure));

    private static ulong? ClusterIdOf(HttpResponseMessage response)
        => MembersJson.ReadClusterId(response.Headers.TryGetValues(MembersJson.ClusterIdHeader, out var values) ? values.FirstOrDefault() : null);

    private async Task<PeerMemberList?> AskOneAsync(string url, TimeSpan within, CancellationToken cancellation)
    {
        if (PeerUrl.Parse(url) is not { } peer)
        {
            return null;
        }

        PeerMemberList? reply = null;
        try
        {
            using var client = ClientFor(peer, within);
            using var response = await client.GetAsync("/members", cancellation).ConfigureAwait(false);
            response.EnsureSuccessStatusCode();
            var clusterId = ClusterIdOf(response) ?? throw new HttpRequestException($"the response has no {MembersJson.ClusterIdHeader}");
            var members = MembersJson.Read(await response.Content.ReadAsByteArrayAsync(cancellation).ConfigureAwait(false));
            var version = await client.GetByteArrayAsync("/version", cancellation).ConfigureAwait(false);
            reply = new PeerMemberList(clusterId, members, FieldOf(version, "etcdserver"))
            {
                Url = url,
                OmitsRemoved = true,
            };
            var health = await client.GetByteArrayAsync("/health", cancellation).ConfigureAwait(false);
            return reply with
            {
                HasLeader = FieldOf(health, "health") == "true",
                IsRecovering = FieldOf(health, "reason") == PeerMemberList.RecoveryReason,
                Instance = FieldOf(health, PeerMemberList.InstanceField),
                HasArbiter = FieldOf(health, PeerMemberList.HolderField).Length > 0,
                IsHolder = FieldOf(health, PeerMemberList.HolderField) == "true",
                SoleVoter = IncarnationOf(FieldOf(health, PeerMemberList.SoleVoterField)),
                Removed = [.. IdsOf(FieldOf(health, PeerMemberList.RemovedField))],
                OmitsRemoved = FindField(health, PeerMemberList.RemovedField) is null,
                CommitIndex = IndexOf(FieldOf(health, PeerMemberList.CommitIndexField)),
                Forced = new MemberId(ulong.TryParse(FieldOf(health, PeerMemberList.ForcedField), CultureInfo.InvariantCulture, out var forced) ? forced : 0),
            };
        }
        catch (Exception failure) when (failure is HttpRequestException or OperationCanceledException or JsonException or IOException)
        {
            // The member list counts even without /health, which etcd's peer port does not serve.
            return reply;
        }
    }

    private static long IndexOf(string text) => long.TryParse(text, CultureInfo.InvariantCulture, out var at) ? at : 0;

    private static IEnumerable<MemberId> IdsOf(string list)
    {
        foreach (var hex in list.Split(','))
        {
            if (ulong.TryParse(hex, NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out var id))
            {
                yield return new MemberId(id);
            }
        }
    }

    private static Incarnation? IncarnationOf(string hex)
    {
        var bytes = new byte[Incarnation.Size];
        var isValid =
            Convert.FromHexString(hex, bytes, out _, out var length) == OperationStatus.Done && length == bytes.Length;
        return isValid ? Incarnation.Read(bytes) : null;
    }

    private static string FieldOf(byte[] body, string name) => FindField(body, name) ?? string.Empty;

    private static string? FindField(byte[] body, string name)
    {
        using var json = JsonDocument.Parse(body);
        return json.RootElement.ValueKind == JsonValueKind.Object && json.RootElement.TryGetProperty(name, out var field)
            ? field.ToString()
            : null;
    }

    private Socket SocketFromSource(EndPoint address)
    {
        var socket = new Socket(address.AddressFamily, SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        try
        {
            PeerLink.BindSource(socket, source);
            return socket;
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }

    private HttpClient ClientFor(PeerUrl peer, TimeSpan within)
    {
        var socketFile = peer.SocketPath is { } path ? new UnixDomainSocketEndPoint(path) : null;
        var handler = MemberHttp.HandlerOf(tls: null, socketFile, within);
        if (peer.IsTls && tls is not null)
        {
            handler.SslOptions = tls.CallOptions(peer.Host);
        }

        if (socketFile is null && source is not null)
        {
            handler.ConnectCallback = async (context, cancellation) => new NetworkStream(
                await Dialer.ConnectAsync(context.DnsEndPoint, SocketFromSource, cancellation).ConfigureAwait(false),
                ownsSocket: true);
        }

        var address = new UriBuilder(peer.IsTls ? Uri.UriSchemeHttps : Uri.UriSchemeHttp, peer.Host, peer.SocketPath is null ? peer.Port : -1).Uri;
        return new HttpClient(handler) { BaseAddress = address, Timeout = within, DefaultRequestVersion = HttpVersion.Version11 };
    }
}
