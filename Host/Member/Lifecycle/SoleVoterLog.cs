using System.Collections.Immutable;
using ActorEtcd.Log;
using ActorEtcd.Members;

namespace ActorEtcd.Host.Member.Lifecycle;

/// <summary>
/// The membership in a log whose member is the only voter, and so serves without hearing from any peer. It comes from
/// the log because the members file may lag behind it.
/// </summary>
/// <param name="Learners">The learners at the end of the log.</param>
/// <param name="Removed">The members that have left since the log's checkpoint.</param>
internal sealed record SoleVoterLog(ImmutableArray<MemberId> Learners, ImmutableArray<MemberId> Removed)
{
    public long LastIndex { get; init; }

    /// <returns>Null if the member needs another voter, with or without the log's uncommitted entries.</returns>
    public static SoleVoterLog? Of(LogRecovered log, MemberId self)
    {
        var last = log.Manifest?.Configuration ?? RaftConfiguration.Empty;
        var committed = last;
        var all = last.Members.ToHashSet();
        foreach (var entry in log.Entries.Where(static entry => entry.Kind == EntryKind.ConfigurationChange))
        {
            last = ConfigurationTransition.Apply(last, entry);
            committed = entry.Index <= log.CommitIndex ? last : committed;
            all.UnionWith(last.Members);
        }

        var isAlone = committed.IsSoleVoter(self) && last.IsSoleVoter(self);
        var lastIndex = log.Entries.IsEmpty ? log.BaseIndex : log.Entries[^1].Index;
        return isAlone ? new(last.Learners, [.. all.Except(last.Members)]) { LastIndex = lastIndex } : null;
    }
}
