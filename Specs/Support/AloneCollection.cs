using Xunit;

namespace ActorEtcd.Specs.Support;

/// <summary>Timing-sensitive and CPU-heavy specs, which run sequentially after all others.</summary>
[CollectionDefinition(Name, DisableParallelization = true)]
public sealed class AloneCollection
{
    public const string Name = "Alone";
}
