using ActorEtcd.Backup;
using ActorEtcd.Host.Backup.Format;
using ActorEtcd.Host.Backup.Reading;
using ActorEtcd.Log;

namespace ActorEtcd.Host.Backup.Writing;

/// <summary>How the end of a run relates to a member's log.</summary>
internal enum Relation
{
    /// <summary>A nonce is missing, and the member no longer knows its position there.</summary>
    Unknown,

    /// <summary>The log passes through it.</summary>
    Ancestor,

    /// <summary>The run has entries that the member lacks.</summary>
    Foreign,

    /// <summary>Only the hashes differ, as between members that were converted from etcd separately.</summary>
    OtherState,
}

/// <summary>
/// Compares archived runs with a member. A leader's term and nonce identify its entries and all before them, whereas
/// copies of a cluster share its id, and can repeat its terms and positions.
/// </summary>
internal static class Ancestry
{
    /// <param name="end">The last position that can be read.</param>
    /// <param name="reach">The last index that the run has archived.</param>
    public static Relation Of(BackupFeed feed, RunHeader run, BackupPosition end, long reach)
    {
        var (last, terms) = (feed.Last, feed.Terms);
        var led = run.Terms?.At(reach) ?? new TermStart(end.Index, end.Term);
        var own = terms.At(run.Terms is null ? end.Index : reach);
        var hasOtherLeader = (own?.Term ?? led.Term) != led.Term || terms.HasOtherLeader(led.Term, led.Nonce);
        if (reach > last.Index || end.Revision > last.Revision || hasOtherLeader)
        {
            return Relation.Foreign;
        }

        // A position that the feed knows must match too, because a snapshot of memory repeats the nonce.
        return feed.HasPassed(end) ? Relation.Ancestor
            : end.Index >= feed.OldestKnown ? Relation.OtherState
            : led.Nonce != 0 && own?.Nonce == led.Nonce ? Relation.Ancestor
            : Relation.Unknown;
    }

    /// <summary>The last index that both histories have from one leader; null if none is known.</summary>
    public static long? SharedUpTo(BackupFeed feed, RunTail tail)
    {
        var (last, own) = (feed.Last.Index, feed.Terms);
        var archived = tail.Run.Terms?.Starts ?? [];
        var shared = archived.LastOrDefault(start => start.Nonce != 0 && own.StartOf(start.Term) == start);
        var later = archived.Concat(own.Starts).Where(start => start.Term > shared.Term);
        var ends = later.Select(static start => start.Index - 1).Concat([last, tail.Reach]);
        return shared.Nonce == 0 ? null : ends.Min();
    }

    /// <summary>
    /// Whether the member has replaced an address that the run records for it. Adding or dropping one does not count,
    /// nor does a change of scheme. A member that the run does not know asks the same of those that it does know:
    /// a copy that was forced from one member has dropped the others, but still lists that member's peer URL.
    /// </summary>
    public static bool HasMoved(IBackupSource member, RunHeader run)
    {
        var (recorded, present) = (run.Addresses ?? [], member.Addresses);
        var (before, after) = (recorded.ToLookup(MemberOf), present.ToLookup(MemberOf));
        var common = recorded.Select(MemberOf).Where(after.Contains).ToList();
        return before.Contains(member.Self.Value) ? HasReplaced(member.Self.Value)
            : common.Count > 0 ? common.TrueForAll(HasReplaced)
            : recorded.Count > 0 && !Endpoints(recorded).Overlaps(Endpoints(present));

        static ulong MemberOf(MemberAddress address) => address.Member;

        bool HasReplaced(ulong id)
        {
            var (then, now) = (Endpoints(before[id]), Endpoints(after[id]));
            return !then.IsSubsetOf(now) && !now.IsSubsetOf(then);
        }
    }

    private static HashSet<string> Endpoints(IEnumerable<MemberAddress> addresses) => addresses
        .Select(static address => address.Url.Split("://")[^1].TrimEnd('/'))
        .ToHashSet(StringComparer.OrdinalIgnoreCase);
}
