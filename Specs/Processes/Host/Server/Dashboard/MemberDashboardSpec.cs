using Xunit;

namespace ActorEtcd.Specs.Processes.Host.Server.Dashboard;

/// <summary>The dashboard that every member serves.</summary>
public sealed class MemberDashboardSpec(Browser browser, Desk.AtMember desk) : DashboardSpec(browser, desk), IClassFixture<Desk.AtMember>;
