using Xunit.Sdk;

namespace ActorEtcd.Specs.Processes.Chaos;

/// <summary>Gives a failed assertion the name of its invariant.</summary>
internal static class FeatureChecks
{
    public static string Violation(this FeatureInvariant invariant) => $"{invariant} is violated";

    public static void Check(this FeatureInvariant invariant, Action assertion)
    {
        try
        {
            assertion();
        }
        catch (XunitException failure)
        {
            throw new XunitException(invariant.Violation(), failure);
        }
    }
}
