using Xunit;

namespace ActorEtcd.Specs.Support;

/// <summary>A spec that is skipped on other systems than Linux.</summary>
public sealed class LinuxFactAttribute : FactAttribute
{
    public LinuxFactAttribute(string needs)
    {
        Needs = needs;
        Skip = !OperatingSystem.IsLinux() ? $"needs {needs}, which only Linux has" : null;
    }

    public string Needs { get; }
}
