using ActorEtcd.Backup;
using ActorEtcd.Log;
using ActorEtcd.Messages;

namespace ActorEtcd.Apply;

/// <summary>Describes an applier's state for continuous backup. A restore compares its replay with the same values.</summary>
internal static class BackupPositions
{
    public static BackupPosition Of(Applier applier, long index, long term) =>
        new(index, term, applier.Store.Revision, applier.Store.HistoryHash, applier.StateDigest);

    /// <summary>Appends the entry that the applier has just applied.</summary>
    /// <param name="hasChanged">Whether the entry changed the revision or the alarms.</param>
    /// <param name="lag">How long before the time the entry can have been committed; null if that is unknown.</param>
    public static void Feed(BackupFeed feed, Applier applier, LogEntry entry, DateTimeOffset time, bool hasChanged, TimeSpan? lag)
    {
        // An idle cluster logs these too: lease checkpoints, health checks and logins.
        var mayWait = applier.LastOp?.Op is AppliedOp.LeaseCheckpoint or AppliedOp.Alarm or AppliedOp.Range
            or AppliedOp.V2QuorumGet or AppliedOp.Authenticate or AppliedOp.AuthStatus
            or AppliedOp.AuthUserGet or AppliedOp.AuthUserList or AppliedOp.AuthRoleGet or AppliedOp.AuthRoleList;

        // No quota counts the bytes of these, so only their place is kept. A failed v2 request may create directories.
        var isVoid = !hasChanged && applier.LastOp is { Op: AppliedOp.Txn or AppliedOp.DeleteRange }
            or { IsSuccess: false, Op: not (AppliedOp.V2Put or AppliedOp.V2Post or AppliedOp.V2Delete) };
        mayWait |= isVoid;
        var archived = isVoid ? entry with { Kind = EntryKind.NoOp, Data = default }
            : applier.LastOp?.Op == AppliedOp.Authenticate ? WithoutToken(entry)
            : entry;
        feed.Append(archived, new BackupPoint(Of(applier, entry.Index, entry.Term), time), isWrite: hasChanged || !mayWait, lag);
    }

    // Whoever reads the archive could use the token at the running cluster. Tokens are not part of the replicated state.
    private static LogEntry WithoutToken(LogEntry entry)
        => CommandCodec.Decode(entry.Data) is { Command: AuthRequest.Authenticate login } decoded
            ? entry with { Data = CommandCodec.Encode(decoded.RequestId, login with { SimpleToken = string.Empty }, decoded.Requester) }
            : entry;
}
