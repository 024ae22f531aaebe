using System.Text.RegularExpressions;
using ActorEtcd.Specs.Support;
using Xunit;

namespace ActorEtcd.Specs.Host.Repo;

/// <summary>Rules that hold for every source file. A failure names the files and what to do.</summary>
public sealed partial class SourceSpec
{
    /// <summary>Part of the dispatcher's executor, which the simulator replaces.</summary>
    private const string ExecutorThread = "Actors/Dispatch/StarvationGuard.cs";

    [Fact]
    public void Actors_have_no_clock_random_source_or_threads_of_their_own() => AssertNone(
        Repository.ActorFiles()
            .Where(static file => file != ExecutorThread)
            .SelectMany(file => Banned().Matches(Repository.Code(file)).Select(match => $"{file}: {match.Value}"))
            .Select(found => $"{found}; Actors/BannedSymbols.txt names what to use instead"));

    private static void AssertNone(IEnumerable<string> findings)
    {
        string[] found = [.. findings];
        Assert.True(found.Length == 0, string.Join('\n', found));
    }

    [GeneratedRegex(@"\b(DateTime|DateTimeOffset)\.(Utc)?Now\b|\bRandom\.Shared\b|\bThread\.Sleep\b|\bTask\.(Run|Delay)\b|\bnew Thread\(")]
    private static partial Regex Banned();
}
