using System.Collections.Concurrent;

namespace ActorEtcd.Host.Client.Retry;

/// <summary>Decides when to log a repeated event: the first time, and then with exponential backoff.</summary>
internal sealed class LogBackoff(TimeProvider time)
{
    private const int RememberedMax = 1_000;

    private static readonly TimeSpan First = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan Longest = TimeSpan.FromHours(1);

    private readonly long _startedAt = time.GetTimestamp();
    private readonly ConcurrentDictionary<(string About, string Event), Logged> _logged = new();

    public bool IsDue(string about, string happened)
    {
        var now = time.GetElapsedTime(_startedAt);
        var key = (about, happened);
        if (_logged.TryGetValue(key, out var logged))
        {
            return now >= logged.NextAt && _logged.TryUpdate(key, logged.Again(now), logged);
        }

        return _logged.Count < RememberedMax && _logged.TryAdd(key, new Logged(now + First, First));
    }

    /// <summary>Resets the backoff, so that the next occurrence is logged.</summary>
    public void Forget(string about)
    {
        foreach (var key in _logged.Keys.Where(key => key.About == about))
        {
            _logged.TryRemove(key, out _);
        }
    }

    private sealed record Logged(TimeSpan NextAt, TimeSpan Wait)
    {
        public Logged Again(TimeSpan now)
        {
            var wait = TimeSpan.FromTicks(Math.Min(Wait.Ticks * 2, Longest.Ticks));
            return new Logged(now + wait, wait);
        }
    }
}
