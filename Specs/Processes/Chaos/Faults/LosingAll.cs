namespace ActorEtcd.Specs.Processes.Chaos.Faults;

/// <summary>An RNG that makes a power failure lose every unsynced write and tear none.</summary>
internal sealed class LosingAll : Random
{
    public static readonly LosingAll Instance = new();

    public override int Next(int maxValue) => maxValue - 1;
}
