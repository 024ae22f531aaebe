using ActorEtcd.Specs.Support;
using Xunit;

namespace ActorEtcd.Specs.Processes.Conformance.ClientLibraries;

/// <summary>A spec that drives a client library, skipped where the library is not installed.</summary>
[AttributeUsage(AttributeTargets.Method)]
public sealed class ClientFactAttribute : FactAttribute
{
    public ClientFactAttribute(ClientLibrary library)
    {
        if (ClientScript.Of(library).Missing is { } missing)
        {
            Skip = SpecEnvironment.SkipWithout(missing);
        }
    }
}
