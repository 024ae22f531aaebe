using System.Collections.Immutable;
using ActorEtcd.Apply;
using ActorEtcd.Host.Client.Dialing;
using ActorEtcd.Log;
using ActorEtcd.Members;
using ActorEtcd.Messages;
using ActorEtcd.Nodes;
using ActorEtcd.Persistence.EtcdData;
using ActorEtcd.Persistence.Import;
using ActorEtcd.Wire;

namespace ActorEtcd.Host.Member.Import;

/// <summary>
/// Converts a stopped etcd member, keeping its ids, member list, revisions and Raft log position. Uncommitted entries stay in the log,
/// so members that are converted separately still form one cluster.
/// </summary>
internal static class EtcdMigration
{
    /// <summary>Writes the member into new directories.</summary>
    public static ImportResult Run(EtcdMemberState state, ImportPaths target, string? name, Action<string> notice) =>
        MemberImport.Create(target, import => SeedOf(state, name, import, notice), notice);

    public static string NameOf(EtcdMemberState state, string? given) => given ?? (state.Name.Length > 0 ? state.Name : "default");

    /// <param name="restoreBump">Applies only if etcd has restored the member without a bump, and never run it.</param>
    /// <exception cref="EtcdDataException">The member cannot be converted.</exception>
    public static MemberSeed SeedOf(
        EtcdMemberState state,
        string? name,
        StateImport import,
        Action<string> notice,
        long restoreBump = BumpRequest.DefaultAmount)
    {
        foreach (var text in state.Notices)
        {
            notice(text);
        }

        CheckUrls(state.Membership);
        if (state.Uncommitted.FirstOrDefault(static entry => entry.Type != EtcdEntryType.Normal) is { } change)
        {
            throw new EtcdDataException(
                $"entry {change.Index} of the write-ahead log is a membership change that is not known to be committed; start the cluster once more, and stop it when it has a leader");
        }

        var members = MemberTable.Of(state.ClusterId, state.Membership.Members.Values) with { Removed = state.Membership.Removed };
        var applier = import.Load(state.Database, members, state.V2);
        StateImport.Apply(applier, Convert(state.Committed, isCommitted: true));
        var (index, term) = state.Committed is [.., var last] ? (last.Index, last.Term) : (state.BaseIndex, state.BaseTerm);
        var isRestore = IsFreshRestore(state, applier);
        var bump = isRestore && state.Database.BumpedRevision < applier.Store.Revision ? restoreBump : 0;
        return new MemberSeed
        {
            Applier = applier,
            Self = state.Self,
            Name = NameOf(state, name),
            Members = isRestore ? AsOurRestore(members, applier, bump) : members,
            RevisionBump = bump,
            Configuration = state.Membership.Configuration,
            Index = index,
            Term = term,
            CurrentTerm = Math.Max(term, state.HardState.Term),
            Vote = term > state.HardState.Term ? MemberId.None : state.HardState.Vote,
            Uncommitted = Convert(state.Uncommitted, isCommitted: false),
        };
    }

    // No leader writes in term 1, so this data comes from etcd's snapshot restore, whose cluster id ignores it.
    private static bool IsFreshRestore(EtcdMemberState state, Applier applier) =>
        state.BaseTerm == InitialLog.Term && state.HardState.Term <= InitialLog.Term && state.Committed.IsEmpty
        && (applier.Store.Revision > 1 || applier.Leases.Count > 0 || applier.Auth.Users.Count > 0 || applier.Auth.Roles.Count > 0);

    // A member that keeps its id also keeps its name from the snapshot. Start-up takes a name to mean that it has
    // served, and would skip the checks before its first run.
    private static MemberTable AsOurRestore(MemberTable members, Applier applier, long bump) =>
        members.Members.Keys.Aggregate(
            members with { ClusterId = RestoredClusterId.Of(members.ClusterId, applier, bump) },
            static (table, id) => table.WithAttributes(id, name: string.Empty, clientUrls: []));

    private static void CheckUrls(EtcdMembership membership)
    {
        foreach (var member in membership.Members.Values)
        {
            if (member.PeerUrls.FirstOrDefault(static url => PeerUrl.Parse(url) is null) is { } invalid)
            {
                throw new EtcdDataException($"member {member.Id} has the invalid peer URL {invalid}; correct it in etcd with `etcdctl member update`");
            }
        }
    }

    private static ImmutableArray<LogEntry> Convert(ImmutableArray<EtcdLogEntry> entries, bool isCommitted)
        => [.. entries.Select(entry => Convert(entry, isCommitted))];

    // Committed membership and v2 changes are already in the imported state. Entries without effect are kept as placeholders.
    private static LogEntry Convert(EtcdLogEntry entry, bool isCommitted)
    {
        var nothing = new LogEntry(entry.Index, entry.Term, EntryKind.NoOp, default);
        if (entry.Type != EtcdEntryType.Normal || entry.Data.IsEmpty)
        {
            return nothing;
        }

        try
        {
            return EtcdRequest.Classify(entry.Data).Kind switch
            {
                EtcdRequestKind.Command => new LogEntry(entry.Index, entry.Term, EntryKind.Command, EtcdPasswords.Hashed(entry.Data)),
                EtcdRequestKind.V2 when !isCommitted && EtcdRequest.FindV2(entry.Data) is { } request =>
                    new LogEntry(entry.Index, entry.Term, EntryKind.Command, EtcdRequest.Wrapped(request)),
                _ => nothing,
            };
        }
        catch (MalformedMessageException malformed)
        {
            throw new EtcdDataException($"entry {entry.Index} of the write-ahead log cannot be read: {malformed.Message}", malformed);
        }
    }
}
