using ActorEtcd.Client;
using Akka.Actor;

namespace ActorEtcd.Host.Member.AkkaPersistence.Copying;

/// <summary>Counts the work of one phase of a copy, and reports it. It is thread-safe.</summary>
internal sealed class CopyPhase(string name, int totalIds, IProgress<JournalCopyProgress>? progress, ITimeProvider clock)
{
    private static readonly TimeSpan ReportInterval = TimeSpan.FromSeconds(1);

    private readonly Lock _gate = new();
    private JournalCopyProgress _done = new(name, 0, totalIds, 0, 0, 0);
    private TimeSpan _reportedAt;

    public void AddEvent(string[] tags) => Add(events: 1, tagged: tags.Length > 0 ? 1 : 0);

    public void Add(int ids = 0, int events = 0, int tagged = 0, int snapshots = 0)
    {
        lock (_gate)
        {
            _done = new(_done.Phase, _done.Ids + ids, _done.TotalIds, _done.Events + events, _done.TaggedEvents + tagged, _done.Snapshots + snapshots);
            if (clock.MonotonicClock - _reportedAt >= ReportInterval)
            {
                Report();
            }
        }
    }

    public JournalCopyProgress Report()
    {
        _reportedAt = clock.MonotonicClock;
        progress?.Report(_done);
        return _done;
    }
}
