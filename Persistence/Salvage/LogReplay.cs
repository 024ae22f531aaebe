using System.Collections.Immutable;
using ActorEtcd.Log;

namespace ActorEtcd.Persistence.Salvage;

/// <summary>
/// A checkpoint and the unbroken run of log entries after it. Entries beyond a gap are left out: they would get other revisions,
/// and their transactions other outcomes, than the clients saw.
/// </summary>
/// <param name="Log">The checkpoint (null if the log begins at entry 1) and the entries.</param>
/// <param name="Losses">What is or may be missing.</param>
internal sealed record LogReplay(LogRecovered Log, ImmutableArray<string> Losses)
{
    /// <inheritdoc cref="WalSalvage.LooksTorn"/>
    public bool LooksTorn { get; init; }

    public long BaseIndex => Log.Manifest?.Index ?? 0;

    public (long Term, long Index) Last => (Log.Entries is [.., var last] ? last.Term : Log.Manifest?.Term ?? 0, BaseIndex + Log.Entries.Length);

    /// <summary>Replays the events after a checkpoint, or from the beginning if it is null.</summary>
    public static LogReplay From(LogSnapshot? checkpoint, long sequenceNr, WalSalvage wal)
    {
        var state = new LogState();
        if (checkpoint is not null)
        {
            state.Restore(checkpoint, sequenceNr);
        }

        var losses = ImmutableArray.CreateBuilder<string>();
        long? commitAtGap = null;
        foreach (var (number, logEvent) in wal.Events.Where(read => read.SequenceNr > sequenceNr))
        {
            if (number != state.SequenceNr + 1)
            {
                commitAtGap ??= state.CommitIndex;
            }

            if (logEvent is LogEvent.EntriesAppended append)
            {
                if (append.PrevIndex > state.LastIndex)
                {
                    var newest = wal.Events.Select(static read => read.Event).OfType<LogEvent.EntriesAppended>().Last();
                    losses.Add($"log entries {state.LastIndex + 1} to {append.PrevIndex} are missing or corrupt, "
                        + $"so the entries after them, up to {newest.PrevIndex + newest.Entries.Length}, cannot be applied");
                    return new LogReplay(state.ToRecovered(), losses.ToImmutable());
                }

                if (append.PrevIndex > commitAtGap && !ContinuesTerm(state, append))
                {
                    losses.Add($"an unreadable WAL record may have replaced log entries {commitAtGap + 1} to {append.PrevIndex}");
                }

                commitAtGap = null;
            }

            state.Fold(logEvent, number);
        }

        var defect = wal.TailDefect
            ?? (commitAtGap is not null || wal.LastSequenceNr > state.SequenceNr ? "later WAL records are missing or corrupt"
            : wal.LastSequenceNr < sequenceNr ? "the WAL is older than the checkpoint"
            : null);
        if (defect is not null)
        {
            losses.Add($"log entries after {state.LastIndex} may be missing: {defect}");
        }

        return new LogReplay(state.ToRecovered(), losses.ToImmutable()) { LooksTorn = wal.LooksTorn };
    }

    // Raft's log matching: adjacent entries of one term come from one leader's log, so nothing before them was replaced.
    private static bool ContinuesTerm(LogState state, LogEvent.EntriesAppended append) => append.PrevIndex <= state.BaseIndex
        || (append.Entries is [var first, ..] && state.TermAt(append.PrevIndex) == first.Term);
}
