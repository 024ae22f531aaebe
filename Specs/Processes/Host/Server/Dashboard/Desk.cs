using ActorEtcd.Specs.Processes.Support;
using ActorEtcd.Specs.Support;
using Xunit;

namespace ActorEtcd.Specs.Processes.Host.Server.Dashboard;

/// <summary>A shared single-member cluster and its dashboard.</summary>
public abstract class Desk(ServerKind kind) : IAsyncLifetime
{
    private DashboardProcess? _dashboard;

    internal SingleServer Server { get; private set; } = null!;

    /// <summary>The dashboard's address: the member itself, or a standalone dashboard for etcd.</summary>
    public string Address => _dashboard?.Address ?? Server.Process.Endpoint;

    public async Task InitializeAsync()
    {
        Server = await SingleServer.StartAsync(kind, "--enable-v2=true");
        _dashboard = kind == ServerKind.Etcd ? await DashboardProcess.StartAsync(Server.Process.Endpoint) : null;
    }

    public async Task DisposeAsync()
    {
        if (_dashboard is not null)
        {
            await _dashboard.DisposeAsync();
        }

        await Server.DisposeAsync();
    }

    /// <summary>The built-in dashboard of an ActorEtcd member.</summary>
    public sealed class AtMember() : Desk(ServerKind.ActorEtcd);

    /// <summary>A standalone dashboard for Debian's etcd.</summary>
    public sealed class BesideEtcd() : Desk(ServerKind.Etcd);
}
