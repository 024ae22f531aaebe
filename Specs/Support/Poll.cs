using System.Diagnostics;

namespace ActorEtcd.Specs.Support;

/// <summary>Polls for a condition outside this process.</summary>
public static class Poll
{
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(20);

    /// <summary>
    /// Returns the first non-null result of <paramref name="attempt"/>. Attempts that throw or time out are retried; the last exception
    /// is reported when the overall timeout expires.
    /// </summary>
    public static async Task<T> UntilAsync<T>(string what, TimeSpan within, Func<Task<T?>> attempt)
        where T : class
    {
        long start = Stopwatch.GetTimestamp();
        Exception? last = null;
        while (true)
        {
            try
            {
                if (await attempt() is { } result)
                {
                    return result;
                }
            }
            catch (Exception failure) when (failure is not ServerExitedException)
            {
                last = failure;
            }

            if (Stopwatch.GetElapsedTime(start) > within)
            {
                throw new TimeoutException(
                    $"waited {within.TotalSeconds} s for {what}; last: {last?.Message ?? "not yet"}");
            }

            await Task.Delay(Pause);
        }
    }

    public static async Task UntilAsync(string what, TimeSpan within, Func<Task<bool>> condition)
    {
        await UntilAsync<object>(what, within, async () => await condition() ? what : null);
    }
}
