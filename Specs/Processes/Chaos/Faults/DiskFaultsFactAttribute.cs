using ActorEtcd.Specs.Support;
using Xunit;

namespace ActorEtcd.Specs.Processes.Chaos.Faults;

/// <summary>A spec that needs disks which can be made to fail.</summary>
[AttributeUsage(AttributeTargets.Method)]
public sealed class DiskFaultsFactAttribute : FactAttribute
{
    /// <param name="isLong">Whether it runs in <c>Specs/long.sh</c> alone.</param>
    public DiskFaultsFactAttribute(bool isLong = false)
    {
        if (!DiskFaults.IsAvailable)
        {
            Skip = SpecEnvironment.SkipWithout("gcc");
        }
        else if (isLong && !SpecEnvironment.IsLong)
        {
            Skip = LongFactAttribute.Reason;
        }
    }
}
