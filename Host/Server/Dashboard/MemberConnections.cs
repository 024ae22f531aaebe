using ActorEtcd.Host.Client.EtcdClient;
using ActorEtcd.Host.Client.Grpc;
using ActorEtcd.Host.Protos.Etcdserverpb;
using ActorEtcd.Host.Server.Api.Grpc;

namespace ActorEtcd.Host.Server.Dashboard;

/// <summary>
/// Holds the connections to the cluster and to each member. A configured endpoint takes precedence over the member's advertised URLs,
/// which may be unreachable from here.
/// </summary>
internal sealed class MemberConnections : IAsyncDisposable
{
    private static readonly TimeSpan IdentifyTimeout = TimeSpan.FromSeconds(1);

    private readonly DashboardOptions _options;
    private readonly ClientTls? _tls;
    private readonly MemberConnection? _all;
    private readonly IReadOnlyList<MemberConnection> _given;
    private readonly Lock _gate = new();
    private readonly Dictionary<ulong, MemberConnection> _advertised = [];

    public MemberConnections(DashboardOptions options)
    {
        _options = options;
        _tls = options.Tls;
        _all = options.Local is null ? new MemberConnection(options.Endpoints, _tls) : null;
        _given = options.Endpoints.Count > 1 ? [.. options.Endpoints.Select(one => new MemberConnection([one], _tls))] : _all is null ? [] : [_all];
    }

    public LocalMember? Local => _options.Local;

    public ClientTls? Tls => _tls;

    /// <summary>The method table for calls that any member can serve.</summary>
    public GrpcMethodTable Any => _options.Local?.Methods ?? _all!.Methods;

    /// <summary>Asks the configured endpoints whose member ID is not known yet. An unreachable one is retried on the next call.</summary>
    public Task IdentifyAsync(ClusterCalls calls, DashboardCaller caller, CancellationToken cancellation)
        => Task.WhenAll(_given.Where(static link => link.Member == 0).Select(async link =>
        {
            try
            {
                var status = await calls.CallAsync<StatusResponse>(link.Methods, "maintenance/status", new StatusRequest(), caller, IdentifyTimeout, cancellation);
                link.Member = status.Header.MemberId;
            }
            catch (GrpcStatusException)
            {
                // The member's row in the overview shows the connection error.
            }
        }));

    /// <summary>Updates the links from the current member list and closes those of removed members.</summary>
    public async Task UpdateMembersAsync(IReadOnlyCollection<ActorEtcd.Host.Protos.Etcdserverpb.Member> members)
    {
        List<MemberConnection> left = [];
        lock (_gate)
        {
            foreach (var (id, link) in _advertised.ToArray())
            {
                if (!members.Any(member => member.ID == id && IsSame(link, member)))
                {
                    _advertised.Remove(id);
                    left.Add(link);
                }
            }

            foreach (var member in members.Where(member => member.ClientURLs.Count > 0 && member.ID != Local?.Id && Given(member.ID) is null))
            {
                if (!_advertised.ContainsKey(member.ID))
                {
                    _advertised.Add(member.ID, new MemberConnection([.. member.ClientURLs.Select(ClientEndpoint.Parse)], _tls, Local?.Forwarding) { Member = member.ID });
                }
            }
        }

        foreach (var link in left)
        {
            await link.DisposeAsync();
        }
    }

    /// <summary>Returns a member's method table, or null if it has no known endpoint.</summary>
    public GrpcMethodTable? Of(ulong member) => member == Local?.Id ? Local!.Methods : LinkOf(member)?.Methods;

    /// <summary>Returns a member's endpoint, or null if none is known or the member is local.</summary>
    public ClientEndpoint? EndpointOf(ulong member) => member == Local?.Id ? null : LinkOf(member)?.Endpoints[0];

    public async ValueTask DisposeAsync()
    {
        MemberConnection[] links;
        lock (_gate)
        {
            links = [.. _advertised.Values.Concat(_given).Append(_all).OfType<MemberConnection>().Distinct()];
            _advertised.Clear();
        }

        foreach (var link in links)
        {
            await link.DisposeAsync();
        }
    }

    private static bool IsSame(MemberConnection link, ActorEtcd.Host.Protos.Etcdserverpb.Member member)
        => link.Endpoints.Select(static endpoint => endpoint.Text).SequenceEqual(member.ClientURLs);

    private MemberConnection? Given(ulong member) => _given.FirstOrDefault(link => link.Member == member);

    private MemberConnection? LinkOf(ulong member)
    {
        if (Given(member) is { } given)
        {
            return given;
        }

        lock (_gate)
        {
            return _advertised.GetValueOrDefault(member);
        }
    }
}
