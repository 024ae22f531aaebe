using Xunit;

namespace ActorEtcd.Specs.Support;

/// <summary>A theory that is skipped on other systems than Linux.</summary>
public sealed class LinuxTheoryAttribute : TheoryAttribute
{
    public LinuxTheoryAttribute(string needs)
    {
        Needs = needs;
        Skip = !OperatingSystem.IsLinux() ? $"needs {needs}, which only Linux has" : null;
    }

    public string Needs { get; }
}
