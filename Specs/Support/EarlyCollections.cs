using System.Reflection;
using Xunit;
using Xunit.Abstractions;

[assembly: TestCollectionOrderer("ActorEtcd.Specs.Support.EarlyCollections", "ActorEtcd.Specs")]

namespace ActorEtcd.Specs.Support;

/// <summary>Puts first what <see cref="StartsEarlyAttribute"/> marks.</summary>
public sealed class EarlyCollections : ITestCollectionOrderer
{
    private static readonly string[] Early = [.. typeof(EarlyCollections).Assembly.GetTypes()
        .Where(static type => type.GetCustomAttribute<StartsEarlyAttribute>() is not null)
        .Select(static type => type.FullName!)];

    public IEnumerable<ITestCollection> OrderTestCollections(IEnumerable<ITestCollection> testCollections)
        => testCollections.OrderBy(static collection => Array.Exists(Early, name => collection.DisplayName.Contains(name, StringComparison.Ordinal)) ? 0 : 1);
}
