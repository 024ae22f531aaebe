using Xunit;
using Xunit.Abstractions;

namespace ActorEtcd.Specs.Support;

/// <summary>Puts first what <see cref="StartsEarlyAttribute"/> marks, and the rest in a fixed order.</summary>
public sealed class EarlyCollections : ITestCollectionOrderer
{
    public IEnumerable<ITestCollection> OrderTestCollections(IEnumerable<ITestCollection> testCollections)
        => testCollections.OrderByDescending(StartsEarly).ThenBy(static one => one.DisplayName, StringComparer.Ordinal);

    // xUnit's name for the collection of one class ends with the name of that class.
    private static bool StartsEarly(ITestCollection collection)
        => ((IReflectionAssemblyInfo)collection.TestAssembly.Assembly).Assembly
            .GetType(collection.DisplayName.Split(' ')[^1])
            ?.IsDefined(typeof(StartsEarlyAttribute), inherit: false) == true;
}
