using Xunit;

namespace ActorEtcd.Specs.Processes.Host.Server.Dashboard;

/// <summary>The dashboard for a cluster of etcd.</summary>
[Trait("Category", "Long")]
public sealed class EtcdDashboardSpec(Browser browser, Desk.BesideEtcd desk) : DashboardSpec(browser, desk), IClassFixture<Desk.BesideEtcd>;
