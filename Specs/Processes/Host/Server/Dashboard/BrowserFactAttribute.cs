using Xunit;

namespace ActorEtcd.Specs.Processes.Host.Server.Dashboard;

/// <summary>A fact that needs a real browser and is skipped without one.</summary>
[AttributeUsage(AttributeTargets.Method)]
public sealed class BrowserFactAttribute : FactAttribute
{
    public BrowserFactAttribute() => Skip = Browser.ReasonToSkip;
}
