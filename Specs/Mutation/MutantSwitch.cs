namespace ActorEtcd.Specs.Mutation;

/// <summary>The instrumented product asks here before each instruction that has a mutant.</summary>
public static class MutantSwitch
{
    internal const int None = -1;

    internal static volatile int Active = None;

    internal static bool[] Reached { get; set; } = [];

    public static bool IsOn(int mutant)
    {
        Reached[mutant] = true;
        return mutant == Active;
    }
}
