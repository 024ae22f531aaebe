namespace ActorEtcd.Specs.Processes.Chaos.Faults;

/// <summary>Deliberate delays for fault durations and request pacing. Not for awaiting a condition.</summary>
internal static class Pauses
{
    private static readonly TimeSpan Least = TimeSpan.FromMilliseconds(1);

    /// <summary>Waits for at least a millisecond, so that a loop always yields. A stop ends the wait without an exception.</summary>
    public static async Task OrStopAsync(TimeSpan time, CancellationToken stop)
    {
        try
        {
            await Task.Delay(time < Least ? Least : time, stop);
        }
        catch (OperationCanceledException)
        {
            // The run is over.
        }
    }
}
