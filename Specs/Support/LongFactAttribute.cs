using Xunit;

namespace ActorEtcd.Specs.Support;

/// <summary>A spec that runs only in <c>Specs/long.sh</c>; other specs cover its subject in the short run.</summary>
public sealed class LongFactAttribute : FactAttribute
{
    public const string Reason = "runs in Specs/long.sh";

    public LongFactAttribute()
    {
        if (!SpecEnvironment.IsLong)
        {
            Skip = Reason;
        }
    }
}
