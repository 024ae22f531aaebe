using System.Collections.Immutable;
using ActorEtcd.Messages;
using ActorEtcd.Store;

namespace ActorEtcd.Apply;

/// <summary>Decides which commands a standby refuses, and which of the source's records it accepts.</summary>
internal static class StandbyGuard
{
    /// <summary>The index keeps 30 bits of a sub revision.</summary>
    private const long SubRevisionMax = (1 << 30) - 1;

    /// <summary>The phase that decides what a member serves; null for an ordinary cluster.</summary>
    /// <param name="hasSource">Whether the member was started to follow a source. It then never serves as an ordinary one.</param>
    public static StandbyPhase? ServingPhase(StoreView view, bool hasSource)
        => view.Standby?.Phase ?? (hasSource ? StandbyPhase.Loading : null);

    /// <summary>Whether the command would change what the source owns. Unknown commands count as such.</summary>
    public static bool IsWrite(RaftCommand command) => command switch
    {
        StandbyRequest or RangeRequest or AlarmRequest or MemberAttributesRequest or DowngradeRequest => false,
        AuthRequest.Status or AuthRequest.Authenticate or AuthRequest.UserGet or AuthRequest.UserList or AuthRequest.RoleGet or AuthRequest.RoleList => false,
        V2Request v2 => v2.Method != V2Request.QuorumGet,
        DeclareUsersRequest declare => declare.ChangesAccess,
        _ => true,
    };

    /// <summary>Whether the records are valid, and in order after the revision.</summary>
    /// <param name="isGapless">Each must also be the direct successor of the one before.</param>
    public static bool Follow(ImmutableArray<SourceRecord> records, Revision after, bool isGapless)
    {
        foreach (var record in records)
        {
            var revision = record.Revision;
            var isNext = revision == new Revision(after.Main + 1, 0) || (revision.Main == after.Main && revision.Sub - 1 == after.Sub);
            if (revision <= after || revision.Sub is < 0 or > SubRevisionMax || (isGapless && !isNext) || !IsValid(record))
            {
                return false;
            }

            after = revision;
        }

        return true;
    }

    private static bool IsValid(SourceRecord record)
    {
        try
        {
            var kv = KeyValue.Parse(record.Record.Span);
            return !kv.Key.IsEmpty
                && KeyValue.ParseKey(record.Record.Span).SequenceEqual(kv.Key)
                && (record.IsTombstone
                    ? Generation.Of(kv) == default
                    : kv.ModRevision == record.Revision.Main && kv.CreateRevision >= 1 && kv.CreateRevision <= kv.ModRevision && kv.Version >= 1);
        }
        catch (InvalidDataException)
        {
            return false;
        }
    }
}
