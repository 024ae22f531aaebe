using Xunit;

namespace ActorEtcd.Specs.Support;

/// <summary>A theory that is skipped on Windows.</summary>
public sealed class UnixTheoryAttribute : TheoryAttribute
{
    public UnixTheoryAttribute(string needs)
    {
        Needs = needs;
        Skip = OperatingSystem.IsWindows() ? $"needs {needs}, which Windows lacks" : null;
    }

    public string Needs { get; }
}
