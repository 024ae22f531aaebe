namespace ActorEtcd.Specs.Processes.Chaos;

/// <summary>
/// Checks one watch across reconnects: events arrive once, in revision order, grouped by revision, with previous values, and never at
/// or below the revision of an earlier progress notification.
/// </summary>
internal sealed class WatchJudge(Action<string> violation)
{
    private readonly List<HistoryEvent> _events = [];
    private readonly Dictionary<string, HistoryEvent> _newest = [];
    private long _promised;

    public IReadOnlyList<HistoryEvent> Events => _events;

    public void Progress(long revision) => _promised = Math.Max(_promised, revision);

    /// <summary>The key's last event, unless that is a deletion.</summary>
    public HistoryEvent? ValueOf(string key) => _newest.GetValueOrDefault(key) is { Value: not null } put ? put : null;

    /// <summary>Adds an event that was compacted before this watch got it, and that another watch has judged.</summary>
    public void Borrow(HistoryEvent change)
    {
        _newest[change.Key] = change;
        _events.Add(change);
    }

    /// <param name="member">The member that sent the event.</param>
    /// <param name="next">The first revision of a new response: that after the last one of the response before.</param>
    /// <param name="change">The event.</param>
    /// <param name="beforeRevision">The revision of what was there before, as the event reports it; 0 for nothing.</param>
    /// <param name="beforeValue">Its value.</param>
    public void Take(string member, long next, HistoryEvent change, long beforeRevision, string? beforeValue)
    {
        long last = _events.Count == 0 ? 0 : _events[^1].Revision;
        if (change.Revision < next || change.Revision < last)
        {
            violation($"{member} delivered revision {change.Revision} again, or out of order, or split: expected {Math.Max(next, last)} or later");
        }

        if (change.Revision <= _promised)
        {
            violation($"{member} delivered revision {change.Revision} after progress to {_promised}");
        }

        HistoryEvent? before = _newest.GetValueOrDefault(change.Key);
        long expected = before?.Value == null ? 0 : before.Revision;
        if (beforeRevision != expected || beforeValue != before?.Value)
        {
            violation($"{member} delivered {change.Key} at {change.Revision} with revision {beforeRevision} before it, which is {expected}");
        }

        _newest[change.Key] = change;
        _events.Add(change);
    }
}
