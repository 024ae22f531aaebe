namespace ActorEtcd.Specs.Support;

/// <summary>
/// Timing-sensitive and CPU-heavy specs, which run sequentially after all others. xUnit looks for a collection's
/// definition only in the spec's own assembly, so a project that uses it needs an <c>AloneSpecs</c>.
/// </summary>
public static class AloneCollection
{
    public const string Name = "Alone";
}
