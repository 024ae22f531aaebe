using ActorEtcd.Specs.Support;
using Xunit;
using Xunit.Abstractions;

namespace ActorEtcd.Specs.Host.Tools.Init;

[Trait("Category", "Extended")]
public sealed class InitHistorySpec(ITestOutputHelper output)
{
    [Fact]
    public void Hosts_under_outdated_folders_refuse_exactly_the_revoked_keys()
    {
        int first = SpecEnvironment.NextSeed();
        foreach (int seed in Enumerable.Range(first, SpecEnvironment.Length(brief: 3, full: 50)))
        {
            using var directory = new TempDir();
            output.WriteLine($"seed {seed}");
            output.WriteLine($"refused and admitted: {new InitHistory(directory.Path, seed).Run(steps: 25)}");
        }
    }
}
