using System.Globalization;
using System.Security.Cryptography;
using ActorEtcd.Host.Client.Grpc;
using ActorEtcd.Host.Protos.Etcdserverpb;
using ActorEtcd.Host.Server.Api.Grpc;
using ActorEtcd.Host.Server.Net.Http;
using Microsoft.AspNetCore.Http;

namespace ActorEtcd.Host.Server.Dashboard;

/// <summary>
/// Streams a snapshot as a browser download. A link cannot carry an auth token, so an authorized viewer first obtains a short-lived,
/// single-use ticket.
/// </summary>
internal sealed class SnapshotDownload(MemberConnections links, ClusterCalls calls, TimeProvider time)
{
    private const string Path = "maintenance/snapshot";
    private const int TicketsMax = 32;

    private static readonly TimeSpan TicketLifetime = TimeSpan.FromSeconds(30);

    private readonly Lock _gate = new();
    private readonly Dictionary<string, Ticket> _tickets = [];

    public async ValueTask IssueAsync(HttpCall http)
    {
        var request = await JsonReply.ReadAsync(http);
        var methods = ulong.TryParse(JsonReply.TextOf(request, "member"), NumberStyles.None, CultureInfo.InvariantCulture, out var member)
            ? links.Of(member) ?? throw new GrpcStatusException(StatusCode.NotFound, "no known endpoint for this member")
            : links.Any;
        var caller = DashboardCaller.Of(http);

        // Check permission now, so that an error appears on the page and not in the downloaded file.
        await calls.ReadAsync(methods, Path, new SnapshotRequest(), caller, static _ => ValueTask.FromResult(false), http.Aborted);
        var name = Convert.ToHexString(RandomNumberGenerator.GetBytes(16));
        lock (_gate)
        {
            var now = time.GetUtcNow();
            foreach (var old in _tickets.Where(ticket => ticket.Value.Until < now).Select(static ticket => ticket.Key).ToArray())
            {
                _tickets.Remove(old);
            }

            if (_tickets.Count >= TicketsMax)
            {
                throw new GrpcStatusException(StatusCode.ResourceExhausted, "too many pending snapshot downloads; retry in 30 seconds");
            }

            _tickets.Add(name, new Ticket(methods, caller.Token, now + TicketLifetime));
        }

        await JsonReply.RespondAsync(http, json => json.WriteString("ticket", name));
    }

    public async ValueTask SendAsync(HttpCall http, string name)
    {
        Ticket? ticket;
        lock (_gate)
        {
            _tickets.Remove(name, out ticket);
        }

        if (ticket is null || ticket.Until < time.GetUtcNow())
        {
            await http.ErrorAsync(StatusCodes.Status404NotFound, "this download link is used or expired; request a new snapshot");
            return;
        }

        http.SetStatus(StatusCodes.Status200OK);
        http.ResponseHeaders.ContentType = "application/octet-stream";
        http.ResponseHeaders.ContentDisposition = string.Create(
            CultureInfo.InvariantCulture, $"attachment; filename=\"etcd-{time.GetUtcNow():yyyyMMdd-HHmmss}.db\"");
        await calls.ReadAsync(
            ticket.Methods,
            Path,
            new SnapshotRequest(),
            new DashboardCaller(ticket.Token, http.Connection),
            async response => !(await http.ResponseBody.WriteAsync(((SnapshotResponse)response).Blob.Memory, http.Aborted)).IsCompleted,
            http.Aborted);
    }

    private sealed record Ticket(GrpcMethodTable Methods, string Token, DateTimeOffset Until);
}
