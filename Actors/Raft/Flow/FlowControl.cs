using System.Collections.Immutable;
using ActorEtcd.Log;
using ActorEtcd.Raft.Health;

namespace ActorEtcd.Raft.Flow;

/// <summary>What a leader admits and sends, by its own <see cref="Window"/> and those of its followers.</summary>
internal static class FlowControl
{
    private const long CannotStore = -1;

    /// <summary>
    /// The largest proposal for which this member and a quorum have room, once the log and so many more bytes are
    /// committed. The slower members fall behind instead.
    /// </summary>
    public static long ProposalBytesMax(RaftState s, bool isReserved, long moreBytes = 0)
    {
        var own = ProposalBytesMax(s, s.Flow.Window, isReserved, moreBytes);
        var quorum = Quorum.Reached(
            s.EffectiveVoters,
            (s, isReserved, moreBytes),
            static (asked, id) => ProposalBytesMax(asked.s, id, asked.isReserved, asked.moreBytes));

        // A missing quorum is no overload: it may only be that the term has just begun.
        return quorum == CannotStore ? own : Math.Min(own, quorum);
    }

    /// <summary>Whether the follower has room for more than the committed entries that were sent to it.</summary>
    public static bool HasRoom(RaftState s, Progress progress) => progress.Window is not { } window
        || BytesAfter(s, window, Math.Min(progress.Next - 1, s.Log.CommitIndex)) < window.FreeBytes;

    /// <summary>Whether a quorum that needs this follower admits only small proposals.</summary>
    public static bool IsDownToReserve(RaftState s, Progress progress) =>
        progress.Window is { } window && window.Less(BytesAfter(s, window, s.Log.LastIndex)).IsDownToReserve;

    /// <summary>Admits each proposal by itself, so that a small one does not wait for a large one.</summary>
    /// <param name="payloads">The proposals.</param>
    /// <param name="bytesMax">The largest that fits after so many bytes. It must not grow with them.</param>
    /// <param name="refused">The others.</param>
    public static ImmutableArray<ReadOnlyMemory<byte>> Admit(
        ImmutableArray<ReadOnlyMemory<byte>> payloads,
        Func<long, long> bytesMax,
        out ImmutableArray<ReadOnlyMemory<byte>> refused)
    {
        if (bytesMax(payloads.Sum(Window.CostOf)) == long.MaxValue)
        {
            refused = [];
            return payloads;
        }

        List<ReadOnlyMemory<byte>> fitting = [], others = [];
        var (taken, limit) = (0L, bytesMax(0));
        foreach (var payload in payloads)
        {
            if (limit > 0 && payload.Length <= limit)
            {
                fitting.Add(payload);
                taken += Window.CostOf(payload);
                limit = bytesMax(taken);
            }
            else
            {
                others.Add(payload);
            }
        }

        refused = [.. others];
        return [.. fitting];
    }

    private static long ProposalBytesMax(RaftState s, MemberId voter, bool isReserved, long moreBytes)
    {
        if (voter == s.Id)
        {
            return long.MaxValue;
        }

        var progress = s.Leading!.Find(voter);
        var isStoring = progress is { State: ProgressState.Replicate }
            && s.Now - progress.HeardAt < s.Settings.ElectionTimeout;
        return !isStoring ? CannotStore
            : progress!.Window is { } window ? ProposalBytesMax(s, Usable(s, progress, window), isReserved, moreBytes)
            : long.MaxValue;
    }

    /// <summary>
    /// A member that lags by more than its window serves no reads before its next checkpoint, and no delete can free
    /// its disk. So admission counts on a follower's queue only if that follower is much slower than this member.
    /// What slows all members alike then leaves a quorum within its windows.
    /// </summary>
    private static Window Usable(RaftState s, Progress progress, Window window) =>
        Placement.IsMuchSlower(progress.Report?.StageTime ?? default, s.Flow.StageTime, s.Settings.SlowFlush)
            ? window
            : window.Less(window.QueueBytes);

    private static long ProposalBytesMax(RaftState s, Window window, bool isReserved, long moreBytes) =>
        window.Less(BytesAfter(s, window, s.Log.LastIndex) + moreBytes).ProposalBytesMax(isReserved);

    private static long BytesAfter(RaftState s, Window window, long upTo) =>
        Math.Max(0, s.Log.OffsetAt(upTo) - s.Log.OffsetAt(window.CommitIndex));
}
