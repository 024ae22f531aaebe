using System.Reflection;
using Xunit.Sdk;

namespace ActorEtcd.Specs.Support;

/// <summary>A theory case that runs only in <c>Specs/long.sh</c>; other cases cover its subject in the short run.</summary>
[AttributeUsage(AttributeTargets.Method, AllowMultiple = true)]
public sealed class LongInlineDataAttribute(params object[] data) : DataAttribute
{
    public override IEnumerable<object[]> GetData(MethodInfo testMethod) => SpecEnvironment.IsLong ? [data] : [];
}
