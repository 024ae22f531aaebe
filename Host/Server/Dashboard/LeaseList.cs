using System.Globalization;
using ActorEtcd.Host.Client.Grpc;
using ActorEtcd.Host.Protos.Etcdserverpb;
using ActorEtcd.Host.Server.Net.Http;

namespace ActorEtcd.Host.Server.Dashboard;

/// <summary>
/// Serves pages of leases with their remaining TTL and attached keys. The Locks page derives locks and elections from them.
/// </summary>
internal sealed class LeaseList(MemberConnections links, ClusterCalls calls)
{
    private const int PageMax = 500;
    private const int PageDefault = 100;
    private const int ConcurrencyMax = 8;

    private static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(5);

    public async ValueTask ServeAsync(HttpCall http)
    {
        var request = await JsonReply.ReadAsync(http);
        var caller = DashboardCaller.Of(http) with { NeedsLeader = true };
        var isFirst = !long.TryParse(JsonReply.TextOf(request, "after"), CultureInfo.InvariantCulture, out var after);
        var all = await calls.CallAsync<LeaseLeasesResponse>(
            links.Any, "lease/leases", new LeaseLeasesRequest(), caller, RequestTimeout, http.Aborted);
        var page = all.Leases.Select(static lease => lease.ID).Where(id => isFirst || id > after).Order()
            .Take(Math.Clamp(JsonReply.NumberOf(request, "limit", PageDefault), 1, PageMax)).ToArray();
        var leases = new LeaseTimeToLiveResponse?[page.Length];
        await Parallel.ForAsync(
            0,
            page.Length,
            new ParallelOptions { MaxDegreeOfParallelism = ConcurrencyMax, CancellationToken = http.Aborted },
            async (i, cancellation) => leases[i] = await TryGetLeaseAsync(page[i], caller, cancellation));
        await JsonReply.RespondAsync(http, json =>
        {
            json.WriteNumber("total", all.Leases.Count);
            json.WriteStartArray("leases");
            foreach (var (id, lease) in page.Zip(leases))
            {
                json.WriteStartObject();
                json.WriteString("ID", id.ToString(CultureInfo.InvariantCulture));
                if (lease is not null)
                {
                    json.WriteMessage("lease", lease);
                }

                json.WriteEndObject();
            }

            json.WriteEndArray();
            if (page.Length > 0 && all.Leases.Any(lease => lease.ID > page[^1]))
            {
                json.WriteString("next", page[^1].ToString(CultureInfo.InvariantCulture));
            }
        });
    }

    // The viewer may lack permission to read a lease's keys. In that case only the lease ID is shown.
    private async Task<LeaseTimeToLiveResponse?> TryGetLeaseAsync(long id, DashboardCaller caller, CancellationToken cancellation)
    {
        try
        {
            return await calls.CallAsync<LeaseTimeToLiveResponse>(
                links.Any, "lease/timetolive", new LeaseTimeToLiveRequest { ID = id, Keys = true }, caller, RequestTimeout, cancellation);
        }
        catch (GrpcStatusException refusal) when (refusal.Status.Message == EtcdErrors.PermissionDenied.Message)
        {
            return null;
        }
    }
}
