using System.Text.RegularExpressions;
using Xunit;
using Xunit.Abstractions;

namespace ActorEtcd.Specs.Actors.Simulation.Raft;

/// <summary>The invariant that must catch each planted bug. Another violation may be a fault of the planting.</summary>
internal static class RaftSimFindings
{
    private const int SeedsMax = 1000;

    public static void AssertFound(RaftSimBug bug, Func<int, RaftSimSettings> settingsOf, ITestOutputHelper output)
    {
        for (var seed = 1; seed <= SeedsMax; seed++)
        {
            try
            {
                new RaftSimWorld(settingsOf(seed) with { Bug = bug }).Run();
            }
            catch (RaftSimFailedException found)
            {
                var violation = found.Message.Split('\n')[0];
                output.WriteLine($"seed {seed}: {violation}");
                if (Regex.IsMatch(violation, PatternOf(bug)))
                {
                    return;
                }
            }
        }

        Assert.Fail($"{SeedsMax} seeds did not show {bug} as \"{PatternOf(bug)}\"");
    }

    private static string PatternOf(RaftSimBug bug) => bug switch
    {
        RaftSimBug.OverlappingChanges or RaftSimBug.LostLogIgnored or RaftSimBug.IncarnationsIgnored
            or RaftSimBug.MatchIndexIgnored or RaftSimBug.NoStartupGuard or RaftSimBug.FloorIgnored
            or RaftSimBug.PendingChangeIgnored => @"leads term \d+ without entry",
        RaftSimBug.UnstoredAnnounced => "a majority of",
        RaftSimBug.ReadIgnoresAnnouncements => "a read got index",
        RaftSimBug.CommitForgotten => @"leads term \d+ without entry|both lead|a majority of",
        RaftSimBug.GrowthUnmarked => "contradicts this log",
        RaftSimBug.HistoriesUncompared => "has a history that was given up",
        RaftSimBug.MatchedTermIgnored => "has all its data but concludes",
        RaftSimBug.MissingRecordIsOpen or RaftSimBug.SwapUnconditional or RaftSimBug.RecordCreatedOpen
            => "the record admits|each a quorum",
        RaftSimBug.OpenedBeforeCommit => "the record admits|a majority of",
        RaftSimBug.UnflushedEpochClaimed => "would lock out both",
        RaftSimBug.LaterRecordIgnored or RaftSimBug.PendingRemovalIgnored or RaftSimBug.StalePeerVouches
            or RaftSimBug.AppliedEpochUsed => @"leads term \d+ without entry|both lead|differs from another|others of",
        _ => throw new ArgumentOutOfRangeException(nameof(bug), bug, "name the invariant that catches this bug"),
    };
}
