using Xunit;

namespace ActorEtcd.Specs.Support;

/// <summary>A spec that is skipped on Windows.</summary>
public sealed class UnixFactAttribute : FactAttribute
{
    public UnixFactAttribute(string needs)
    {
        Needs = needs;
        Skip = OperatingSystem.IsWindows() ? $"needs {needs}, which Windows lacks" : null;
    }

    public string Needs { get; }
}
