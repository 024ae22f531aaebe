using ActorEtcd.Apply;
using ActorEtcd.Backup;
using ActorEtcd.Messages;

namespace ActorEtcd.Specs.Host.Backup.Oracle;

/// <summary>The state after one entry, and what is known about its way into the archive.</summary>
/// <param name="Committed">The true time, which no member's clock need show.</param>
internal sealed record TrueState(BackupPosition Position, DateTimeOffset Committed, DateTimeOffset Applied, string Keys, string Leases)
{
    /// <summary>Whether nothing has kept the archive from recording the time of the commit.</summary>
    public bool IsTimely { get; set; }

    public long Index => Position.Index;

    public long Revision => Position.Revision;

    public static TrueState Of(Applier applier, BackupPosition position, DateTimeOffset committed, DateTimeOffset applied)
    {
        var keys = applier.Store.View.Range(new RangeRequest { Key = new byte[1], RangeEnd = new byte[1] }).Kvs;
        var leases = applier.Leases.Records.Select(static lease => $"{lease.Id.Value}:{lease.TtlSeconds}").Order(StringComparer.Ordinal);
        return new TrueState(
            position,
            committed,
            applied,
            string.Join(' ', keys.Select(static record => Convert.ToBase64String(record.Span))),
            $"{string.Join(' ', leases)}, {applier.Auth.Roles.Count} roles, compacted at {applier.Store.CompactRevision}");
    }

    public bool IsSameAs(TrueState other) => (Revision, Keys, Leases) == (other.Revision, other.Keys, other.Leases);
}

/// <summary>The reference: every state of one cluster, and of the clusters that it was restored from.</summary>
internal sealed class TrueHistory(IEnumerable<TrueState> inherited)
{
    public List<TrueState> States { get; } = [.. inherited];

    public TrueState this[long index] => States[(int)index - 1];

    /// <summary>Whether this very entry is part of the history. Another cluster's may have an equal position.</summary>
    public bool Has(TrueState state) => state.Index <= States.Count && ReferenceEquals(this[state.Index], state);

    public TrueState At(DateTimeOffset time) => States.LastOrDefault(state => state.Committed <= time) ?? States[0];

    /// <summary>The cluster's states from the first moment to the last.</summary>
    public List<TrueState> During(DateTimeOffset[] moments) => States[((int)At(moments.Min()).Index - 1)..(int)At(moments.Max()).Index];

    public bool WasIn(TrueState state, DateTimeOffset[] moments) => During(moments).Exists(state.IsSameAs);
}

/// <summary>What the members' clocks have shown.</summary>
internal sealed class TrueClocks
{
    private readonly List<(int Member, DateTimeOffset At, TimeSpan Before, TimeSpan After)> _steps = [];

    /// <summary>How far any clock can be from another, or from itself earlier.</summary>
    public TimeSpan Spread => _steps.GroupBy(static step => step.At)
        .Aggregate(TimeSpan.Zero, static (sum, steps) => sum + steps.GroupBy(static step => step.Member).Max(Travel));

    public void Step(RigMember member, DateTimeOffset now, TimeSpan by)
    {
        _steps.Add((member.Rank, now, member.Skew, member.Skew + by));
        member.Skew += by;
    }

    /// <summary>The true times at which a member's clock showed the time, or jumped over it.</summary>
    public DateTimeOffset[] MomentsOf(DateTimeOffset shown, int members)
    {
        List<DateTimeOffset> moments = [];
        for (var member = 0; member < members; member++)
        {
            var (since, skew) = (DateTimeOffset.MinValue, TimeSpan.Zero);
            foreach (var (_, at, before, after) in _steps.Where(step => step.Member == member))
            {
                moments.AddRange(shown - before >= since && shown - before < at ? [shown - before] : []);
                moments.AddRange(at + before <= shown && shown < at + after ? [at.AddTicks(-1), at] : []);
                (since, skew) = (at, after);
            }

            moments.AddRange(shown - skew >= since ? [shown - skew] : []);
        }

        return [.. moments];
    }

    private static TimeSpan Travel(IEnumerable<(int Member, DateTimeOffset At, TimeSpan Before, TimeSpan After)> steps) =>
        steps.Aggregate(TimeSpan.Zero, static (sum, step) => sum + (step.After - step.Before).Duration());
}
