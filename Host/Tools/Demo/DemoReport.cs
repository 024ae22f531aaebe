namespace ActorEtcd.Host.Tools.Demo;

/// <summary>The table of the members and of what their clients have experienced.</summary>
internal static class DemoReport
{
    public const string Leader = "leader";
    public const string Follower = "follower";

    public static async Task PrintAsync(DemoCluster cluster, CancellationToken cancellationToken)
    {
        string[] states = await Task.WhenAll(cluster.Members.Select(member => StateAsync(member, cancellationToken)));
        foreach (string failure in cluster.Members.Select(static member => member.Failure).OfType<string>())
        {
            DemoConsole.WriteLine(failure);
        }

        if (cluster.IsPair)
        {
            await DemoPair.PrintAsync(cluster, cancellationToken);
        }
        else if (!cluster.IsQuorumRunning)
        {
            DemoConsole.WriteLine("Fewer than two of the three members are running.");
        }

        PrintRow("MEMBER", "PID", "STATE", "WRITES", "FAILED", "SLOWEST", "CLIENT");
        foreach (var (member, state) in cluster.Members.Zip(states))
        {
            var counts = member.Client.TakeCounts();
            string process = member.ProcessId is { } id ? $"{id}" : "-";
            string slowest = counts.Acknowledged > 0 ? $"{Math.Ceiling(counts.Slowest.TotalMilliseconds)} ms" : "-";
            PrintRow(member.Name, process, state, $"{counts.Acknowledged}", $"{counts.Failed}", slowest, member.Client.Activity);
        }
    }

    /// <summary>The role of a running member is its own view.</summary>
    public static async Task<string> StateAsync(DemoMember member, CancellationToken cancellationToken)
    {
        if (!member.IsRunning)
        {
            return member.IsPaused ? "paused" : "down";
        }

        return await member.Client.StatusAsync(cancellationToken) switch
        {
            null => "unknown",
            _ when member.Name == DemoCluster.ArbiterName => "up",
            { Leader: 0 } => "leaderless",
            var status => status.Leader == status.Header.MemberId ? Leader : Follower,
        };
    }

    private static void PrintRow(string member, string process, string state, string writes, string failed, string slowest, string client)
        => DemoConsole.WriteLine($"{member,-7} {process,7}  {state,-10}  {writes,6}  {failed,6}  {slowest,7}  {client}");
}
