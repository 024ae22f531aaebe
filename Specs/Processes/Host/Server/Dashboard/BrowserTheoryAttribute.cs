using Xunit;

namespace ActorEtcd.Specs.Processes.Host.Server.Dashboard;

/// <summary>The theory counterpart of <see cref="BrowserFactAttribute"/>.</summary>
[AttributeUsage(AttributeTargets.Method)]
public sealed class BrowserTheoryAttribute : TheoryAttribute
{
    public BrowserTheoryAttribute() => Skip = Browser.ReasonToSkip;
}
